/** The pages of the manual that are rendered from declarations. `generate` writes them, and `check` compares them. */
import { clientPages } from './client.ts';
import { conditionsPage } from './conditions.ts';
import { errorsPage } from './errors.ts';

/** The keys are paths in the repository. */
export const referencePages: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/reference/conditions.md': conditionsPage,
  'docs/reference/errors.md': errorsPage,
  ...clientPages,
};
