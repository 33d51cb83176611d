/** The history code that is loaded on demand: see `rpc/parts.ts`. */
export { readHistory } from './history.ts';
