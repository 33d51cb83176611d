/** The admin code that is loaded on demand: see `rpc/parts.ts`. */

export { createSections } from './sections.ts';
