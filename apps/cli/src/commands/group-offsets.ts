/** `fleetmq group seek`, `remove-member`, `delete` and `delete-offsets`, which change a group. */
import type { PartitionRef, ResetOptions } from '@fleetmq/client';
import { resetGroup } from '@fleetmq/client/formats';
import { DomainError } from '@fleetmq/shared';
import type { Position } from '../arguments/parse.ts';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { Unhealthy, UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { type Column, printRows } from '../output/print.ts';
import { countOf, formatPosition } from '../output/words.ts';
import { type CommonOptions, ifAvailable, sayDone, sayIfDryRun, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface SeekOptions extends CommonOptions {
  readonly to: Position;
  readonly topic?: readonly string[];
  readonly partition?: readonly number[];
  readonly dryRun?: boolean;
}

interface Seek extends PartitionRef {
  readonly offset: number | undefined;
  readonly previousOffset: number | undefined;
  readonly error: string | undefined;
  readonly message: string | undefined;
}

const seekColumns: Column<Seek>[] = [
  { title: 'TOPIC', value: ({ topic }) => topic },
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'OFFSET', value: ({ offset, error }) => error ?? offset ?? 'none', align: 'right' },
  { title: 'PREVIOUS', value: ({ previousOffset }) => previousOffset ?? 'none', align: 'right' },
];

/** It does not ask for confirmation: it prints the previous offsets, with which a mistake can be undone. */
export async function seekGroup(terminal: Terminal, id: string, options: SeekOptions): Promise<void> {
  const { to, topic: topics = [], partition: numbers, dryRun = false } = options;
  if (numbers !== undefined && topics.length === 0) throw new UsageError('--partition needs --topic');
  await withClient(terminal, options, async ({ admin }) => {
    const { lags = [] } = (await ifAvailable(options, (bounds) => admin.groups.describe(id, bounds))) ?? {};
    const { partitions, effect } = await resetGroup(admin, { groupId: id, lags }, to, {
      ...scopeOf(topics, numbers),
      dryRun,
    });
    const seeks = partitions.map(
      ({ topic, partition, offset, previousOffset, error }): Seek => ({
        topic,
        partition,
        offset,
        previousOffset,
        error: error?.code,
        message: error?.message,
      }),
    );
    await printRows(terminal, options.output, seeks, seekColumns);
    await say(terminal, options, `from ${formatPosition(to)}, group ${id} ${effect}`);
    await sayIfDryRun(terminal, options);
    const failed = seeks.filter(({ error }) => error !== undefined);
    if (failed.length > 0)
      throw new Unhealthy(`could not reset ${countOf(failed.length, 'partition')}: ${failed[0]?.message}`);
  });
}

function scopeOf(topics: readonly string[], numbers: readonly number[] | undefined): ResetOptions {
  if (numbers === undefined) return topics.length === 0 ? {} : { topics };
  return { partitions: topics.flatMap((topic) => numbers.map((partition) => ({ topic, partition }))) };
}

/** `name` is a member ID or an instance ID. */
export async function removeMember(
  terminal: Terminal,
  id: string,
  name: string,
  options: DestructiveOptions,
): Promise<void> {
  requireConfirmable(terminal, options, `remove member ${name} from group ${id}`);
  await withClient(terminal, options, async ({ admin }) => {
    const { members } = await admin.groups.describe(id);
    const member =
      members.find(({ memberId }) => memberId === name) ??
      members.find(({ instanceId }) => name !== '' && instanceId === name);
    if (member === undefined)
      throw new DomainError(
        'UNKNOWN_MEMBER',
        `group "${id}" has no member "${name}": fleetmq group describe lists them`,
      );
    const { memberId, clientHost, assignment } = member;
    const what = `member ${name}${clientHost && ` at ${clientHost}`} from group ${id}`;
    const plain = { groupId: id, memberId, clientHost, removed: false, partitions: assignment.length };
    const action = `remove ${what}, and reassign its ${countOf(assignment.length, 'partition')}`;
    if (!(await confirm(terminal, options, { action, plain }))) return;
    await admin.groups.removeMember(id, memberId);
    await sayDone(terminal, options, `removed ${what}; it joins again if it is still running`, {
      ...plain,
      removed: true,
    });
  });
}

export async function deleteGroup(terminal: Terminal, id: string, options: DestructiveOptions): Promise<void> {
  const action = `delete group ${id} and its committed offsets`;
  requireConfirmable(terminal, options, action);
  await withClient(terminal, options, async ({ admin }) => {
    const { lags } = await admin.groups.describe(id);
    const plain = { groupId: id, deleted: false, partitions: lags.length };
    if (!(await confirm(terminal, options, { action: `${action} in ${countOf(lags.length, 'partition')}`, plain })))
      return;
    await admin.groups.delete(id);
    await sayDone(terminal, options, `deleted group ${id}`, { groupId: id, deleted: true });
  });
}

export async function deleteOffsets(
  terminal: Terminal,
  id: string,
  topic: string,
  options: DestructiveOptions,
): Promise<void> {
  const action = `delete group ${id}'s committed offsets of topic ${topic}`;
  requireConfirmable(terminal, options, action);
  await withClient(terminal, options, async ({ admin }) => {
    const { lags } = await admin.groups.describe(id);
    const partitions = lags.filter(({ topicPartition }) => topicPartition?.topic === topic).length;
    const plain = { groupId: id, topic, deleted: false, partitions };
    if (!(await confirm(terminal, options, { action: `${action} in ${countOf(partitions, 'partition')}`, plain })))
      return;
    const { length } = await admin.groups.deleteOffsets(id, topic);
    const text =
      length === 0
        ? `group ${id} has no offsets of topic ${topic}`
        : `deleted group ${id}'s offsets of topic ${topic} in ${countOf(length, 'partition')}`;
    await sayDone(terminal, options, text, { ...plain, deleted: length > 0, partitions: length });
  });
}
