/** The consumer code that is loaded on demand: see `rpc/parts.ts`. */
export { DeadLetters } from './groups/dead-letters.ts';
