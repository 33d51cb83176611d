/** Renders the page of feature levels from their descriptions. */
import { levelDescriptions } from '@fleetmq/metadata';
import { capitalized, page, table, withRelativeLinks } from './markdown.ts';

const introduction = `This page lists what each level of \`metadata.version\` enables. [Upgrades](../operating/upgrades.md#upgrading-a-cluster) shows how to
raise the level, and [how a cluster behaves](../operating/upgrades.md#feature-levels) until then.`;

export function featureLevelsPage(): string {
  const rows = Object.entries(levelDescriptions).map(([level, description]) => [
    level,
    `${capitalized(withRelativeLinks(description))}.`,
  ]);
  const levels = table(['Level', 'Enables'], rows);
  return page('Feature levels', 'packages/metadata/src/level-descriptions.ts', [introduction, levels]);
}
