/** The load code that is loaded on demand: see `rpc/parts.ts`. */

export { Load } from './load.ts';
