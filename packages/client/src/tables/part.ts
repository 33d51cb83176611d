/** The table code that is loaded on demand: see `rpc/parts.ts`. */

export { checkTableOptions } from './options.ts';
export { Table } from './table.ts';
