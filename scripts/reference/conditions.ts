/** Renders the page of conditions from their catalogue. */
import { conditionCatalogue } from '@fleetmq/shared';
import { capitalized, code, page, table } from './markdown.ts';

const introduction = `A condition is a problem that a cluster reports about itself. This page lists their codes, and
[Monitoring](../operating/monitoring.md#conditions) shows how to read them and alert on them. Every error fails
\`fleetmq cluster health\`, and so does a warning that is marked *unhealthy*. A condition may also *impair* its node or
one replica there, which then [cannot be counted on](../operating/monitoring.md#impaired-nodes).`;

export function conditionsPage(): string {
  const rows = Object.entries(conditionCatalogue).map(([name, entry]) => {
    const { severity, isUnhealthy, impairs, afterMs, meaning, remedy, runbook } = entry;
    const sentence = capitalized(remedy).replaceAll('"', '`');
    return [
      code(name),
      isUnhealthy ? `${severity}, unhealthy` : severity,
      impairs === 'nothing' ? '' : impairs,
      afterMs === undefined ? meaning : `${meaning} It is reported after ${afterMs / 1_000} s.`,
      `${sentence} ([runbook](../operating/runbooks.md#${runbook})).`,
    ];
  });
  const conditions = table(['Code', 'Severity', 'Impairs', 'Meaning', 'What to do'], rows);
  return page('Conditions', 'packages/shared/src/conditions/catalogue.ts', [introduction, conditions]);
}
