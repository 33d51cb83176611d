/** The pages of the manual that are rendered from declarations. `generate` writes them, and `check` compares them. */
import { alertsPage } from './alerts.ts';
import { commandsPage } from './commands.ts';
import { conditionsPage } from './conditions.ts';
import { errorsPage } from './errors.ts';
import { metricsPage } from './metrics.ts';

/** The keys are paths in the repository. */
export const referencePages: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/reference/alerts.md': alertsPage,
  'docs/reference/commands.md': commandsPage,
  'docs/reference/conditions.md': conditionsPage,
  'docs/reference/errors.md': errorsPage,
  'docs/reference/metrics.md': metricsPage,
};
