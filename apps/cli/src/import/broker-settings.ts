/** Says what follows from the settings of the source's brokers, which an import never copies. */
import { differenceTable } from './difference-table.ts';
import { type Difference, rowOf, unknown } from './differences.ts';
import { limitOf, type SourceSetting, translateSettings, withTimestampLimits } from './settings.ts';

/** With a lower value, FleetMQ deletes sooner. */
const retaining = ['retention.ms', 'retention.bytes', 'delete.retention.ms', 'min.compaction.lag.ms'];

/** `defaults` has FleetMQ's cluster-wide values. */
export function brokerDifferences(
  settings: readonly SourceSetting[],
  defaults: ReadonlyMap<string, string>,
): Difference[] {
  // A shortened list should show what an operator has set.
  const ordered = settings.toSorted(
    (left, right) => Number(left.source === 'default') - Number(right.source === 'default'),
  );
  const own = ordered.flatMap(({ name, value }): Difference[] => {
    const row = rowOf('broker', name);
    // The value of an unknown setting may be a secret.
    if (row === undefined) return [{ scope: 'broker', setting: name, ...unknown }];
    const effect = row.differs?.(value, {});
    return effect ? [{ scope: 'broker', setting: `${name}=${value}`, ...effect }] : [];
  });
  return [...laterTopics(settings, defaults), ...own];
}

function laterTopics(settings: readonly SourceSetting[], defaults: ReadonlyMap<string, string>): Difference[] {
  const { config } = translateSettings(
    withTimestampLimits(topicDefaults(settings)),
    Number.POSITIVE_INFINITY,
    defaults,
  );
  return Object.entries(config).flatMap(([name, theirs]): Difference[] => {
    const ours = defaults.get(name);
    if (ours === undefined || ours === theirs) return [];
    return [
      {
        scope: 'broker',
        kind: deletesMore(name, ours, theirs) ? 'loss' : 'different',
        setting: `${name}=${theirs}`,
        consequence: `is their default, but topics created later get ${ours} here`,
        remedy: `run "fleetmq cluster alter -c ${name}=${theirs}", which also changes existing topics that do not set it`,
      },
    ];
  });
}

function deletesMore(name: string, ours: string, theirs: string): boolean {
  if (name === 'cleanup.policy') return ours.split(',').some((policy) => !theirs.includes(policy));
  return name === 'retention.granularity' || (retaining.includes(name) && limitOf(ours) < limitOf(theirs));
}

/** Returns the settings that a new topic would inherit. */
function topicDefaults(settings: readonly SourceSetting[]): SourceSetting[] {
  const inherited = new Map<string, SourceSetting>();
  for (const { names, defaultOf } of differenceTable.broker) {
    const reported = settings.find(({ name }) => names.includes(name));
    if (defaultOf === undefined || reported === undefined || inherited.has(defaultOf[0])) continue;
    const [name, factor = 1n] = defaultOf;
    const value = /^\d+$/.test(reported.value) ? String(BigInt(reported.value) * factor) : reported.value;
    inherited.set(name, { ...reported, name, value });
  }
  return [...inherited.values()];
}
