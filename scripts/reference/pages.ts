/** The pages of the manual that are rendered from declarations. `generate` writes them, and `check` compares them. */
import { conditionsPage } from './conditions.ts';
import { errorsPage } from './errors.ts';
import { rpcPages } from './rpcs.ts';
import { settingsPage } from './settings.ts';

/** The keys are paths in the repository. */
export const referencePages: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/reference/conditions.md': conditionsPage,
  'docs/reference/errors.md': errorsPage,
  'docs/reference/settings.md': settingsPage,
  ...rpcPages,
};
