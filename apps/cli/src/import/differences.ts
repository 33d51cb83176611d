/** Looks names up in the table of differences, and turns what differs into the notes of a report, with possible losses first. */
import { listOf } from '../output/words.ts';
import { differenceTable, type Effect, type Row, type Scope } from './difference-table.ts';
import { matcher } from './selection.ts';

export interface Difference extends Effect {
  readonly scope: Scope;
  /** `NAME=VALUE`, or only a name. */
  readonly setting: string;
  /** The topics or groups that it applies to. */
  readonly subjects?: readonly string[];
}

export const lossPrefix = 'possible loss: ';
export const unknown: Effect = { kind: 'unknown', consequence: 'is unknown, and is left out' };

const order: readonly Effect['kind'][] = ['loss', 'different', 'unknown'];
const matchers = new Map(
  Object.values(differenceTable).flatMap((rows) => rows.map((row) => [row, matcher(row.names)])),
);

export function rowOf(scope: Scope, name: string): Row | undefined {
  return differenceTable[scope].find((row) => matchers.get(row)?.(name));
}

/** `groupType` is empty before Kafka 3.8, and `protocolType` for a group that only stores offsets. */
export function groupDifferences({
  groupId,
  groupType,
  protocolType,
}: Record<'groupId' | 'groupType' | 'protocolType', string>): Difference[] {
  const kind = /^(classic)?$/i.test(groupType) ? protocolType || 'consumer' : groupType.toLowerCase();
  const row = rowOf('group', kind);
  const effect = row
    ? row.differs?.(kind, {})
    : { ...unknown, consequence: 'is unknown, and only committed offsets are copied' };
  return effect ? [{ scope: 'group', setting: `group.protocol=${kind}`, subjects: [groupId], ...effect }] : [];
}

/** Returns each distinct difference once, with all of its subjects. */
export function mergeDifferences(all: readonly Difference[]): Difference[] {
  const alike = Map.groupBy(all, ({ scope, setting, consequence, remedy }) =>
    [scope, setting, consequence, remedy].join('\n'),
  );
  return [...alike.values()]
    .map((each) => ({ ...(each[0] as Difference), subjects: each.flatMap(({ subjects = [] }) => subjects) }))
    .sort((left, right) => order.indexOf(left.kind) - order.indexOf(right.kind));
}

/** The differences must have been merged. `topicCount` is the number of topics that they were collected from. */
export function differenceNotes(differences: readonly Difference[], topicCount: number): string[] {
  const subjectOf = ({ scope, subjects = [] }: Difference): string => {
    if (scope === 'broker') return "Kafka's brokers";
    if (scope === 'group') return `group ${listOf(subjects)}`;
    return subjects.length === topicCount && topicCount > 1 ? 'all topics' : listOf(subjects);
  };
  // A vendor's brokers can have hundreds of their own settings.
  const { listed = [], explained = [] } = Object.groupBy(differences, ({ scope, kind }) =>
    scope === 'broker' && kind === 'unknown' ? 'listed' : 'explained',
  );
  const notes = explained.map((each) => {
    const prefix = each.kind === 'loss' ? lossPrefix : '';
    const remedy = each.remedy === undefined ? '' : `; ${each.remedy}`;
    const origin = each.isInherited ? "the brokers' default " : '';
    return `${prefix}${subjectOf(each)}: ${origin}${each.setting} ${each.consequence}${remedy}`;
  });
  const settings = listOf(listed.map(({ setting }) => setting));
  if (listed.length > 0)
    notes.push(`Kafka's brokers: unknown settings are left out (--dry-run -o json lists all): ${settings}`);
  return notes;
}
