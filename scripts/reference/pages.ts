/** The pages of the manual that are rendered from declarations. `generate` writes them, and `check` compares them. */
import { alertsPage } from './alerts.ts';
import { clientPages } from './client.ts';
import { commandsPage } from './commands.ts';
import { conditionsPage } from './conditions.ts';
import { errorsPage } from './errors.ts';
import { metricsPage } from './metrics.ts';
import { queueOptionsModule } from './queue-options.ts';
import { rpcPages } from './rpcs.ts';
import { settingsPage } from './settings.ts';
import { topicSettingsPage } from './topic-settings.ts';

/** The keys are paths in the repository. */
export const referencePages: Readonly<Record<string, () => string | Promise<string>>> = {
  // This is a source file. It comes first, because pages are rendered from the client's TSDoc.
  'packages/client/src/admin/queue-options.ts': queueOptionsModule,
  'docs/reference/alerts.md': alertsPage,
  'docs/reference/commands.md': commandsPage,
  'docs/reference/conditions.md': conditionsPage,
  'docs/reference/errors.md': errorsPage,
  'docs/reference/metrics.md': metricsPage,
  'docs/reference/settings.md': settingsPage,
  ...rpcPages,
  'docs/reference/topic-settings.md': topicSettingsPage,
  ...clientPages,
};
