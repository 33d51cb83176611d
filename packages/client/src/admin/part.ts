/** The admin code that is loaded on demand: see `parts/loader.ts`. */

export { common } from '../parts/common.ts';
export { createSections } from './sections.ts';
