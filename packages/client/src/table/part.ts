/** The table code that is loaded on demand: see `parts/loader.ts`. */

export { common } from '../parts/common.ts';
export { checkTableOptions } from './options.ts';
export { Table } from './table.ts';
