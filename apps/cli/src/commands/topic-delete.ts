/** `fleetmq topic delete-records`, `delete` and `erase`. The first two count the records that they would delete before they ask. */
import type { Admin, OffsetListing, PartitionRef } from '@fleetmq/client';
import { describeTopicBackup } from '@fleetmq/client/formats';
import { DomainError } from '@fleetmq/shared';
import type { Position } from '../arguments/parse.ts';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { Cancelled, UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { type Column, printRows } from '../output/print.ts';
import { countOf, formatPosition, listOf } from '../output/words.ts';
import { ifAvailable, sayDone, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { describeTotal, measureLogs } from './topic-logs.ts';

interface DeleteRecordsOptions extends DestructiveOptions {
  readonly before: Position;
  readonly partition?: readonly number[];
}

const startColumns: Column<OffsetListing>[] = [
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'START', value: ({ offset }) => offset, align: 'right' },
];

/** The position is resolved to offsets before the prompt, so records that arrive while the user decides are kept. */
export async function deleteRecords(terminal: Terminal, topic: string, options: DeleteRecordsOptions): Promise<void> {
  const { before } = options;
  if (before === 'earliest') throw new UsageError('--before takes latest, an offset or @TIME');
  await withClient(terminal, options, async ({ admin }) => {
    const target = options.partition?.map((partition) => ({ topic, partition })) ?? topic;
    const starts = await admin.listOffsets(target, 'earliest');
    const refs = starts.map(({ partition }) => ({ topic, partition }));
    if (typeof before === 'number') await assertReached(admin, refs, before);
    const ends =
      typeof before === 'number'
        ? refs.map((ref) => ({ ...ref, offset: before }))
        : await admin.listOffsets(refs, before, { isolation: 'uncommitted' });
    const cuts = ends.map(({ partition, offset }, index) => ({
      partition,
      beforeOffset: offset,
      records: Math.max(0, offset - (starts[index]?.offset ?? 0)),
    }));
    const records = cuts.reduce((sum, cut) => sum + cut.records, 0);
    const what = `${countOf(records, 'record')} before ${formatPosition(before)} from topic ${topic}`;
    const plain = { topic, before, records, partitions: cuts };
    const backup = await ifAvailable(options, (bounds) => admin.backup.status(bounds));
    const action = `${backup === undefined ? 'permanently ' : ''}delete ${what}`;
    if (!(await confirm(terminal, options, { action, plain }))) return;
    if (backup !== undefined) await backUpLastRecords(terminal, options, admin);
    const results = await admin.deleteRecords(
      cuts.map(({ partition, beforeOffset }) => ({ topic, partition, beforeOffset })),
    );
    await printRows(terminal, options.output, results, startColumns);
    await say(terminal, options, `deleted ${what}`);
  });
}

interface EraseRecordsOptions extends DestructiveOptions {
  readonly key: string;
  readonly offset?: number;
  readonly partition?: number;
}

export async function eraseRecords(terminal: Terminal, topic: string, options: EraseRecordsOptions): Promise<void> {
  const { key, offset, partition } = options;
  const target = { key, ...(offset !== undefined && { offset }), ...(partition !== undefined && { partition }) };
  const records = offset === undefined ? 'all records' : `the record at offset ${offset}`;
  const what = `${records} with the key ${JSON.stringify(key)} in ${partition === undefined ? topic : `partition ${partition} of ${topic}`}`;
  const plain = { topic, ...target };
  if (!(await confirm(terminal, options, { action: `permanently erase ${what}`, plain }))) return;
  await withClient(terminal, options, ({ admin }) => admin.erase(topic, target));
  await sayDone(terminal, options, `erased ${what}`, { ...plain, erased: true });
}

/** An offset past the end of a partition is probably a mistake and must fail before any other partition loses records. */
async function assertReached(admin: Admin, refs: readonly PartitionRef[], offset: number): Promise<void> {
  const short = (await admin.listOffsets(refs, 'latest', { isolation: 'uncommitted' })).filter(
    (end) => end.offset < offset,
  );
  if (short.length === 0) return;
  const ends = listOf(short.map((end) => `partition ${end.partition} ends at ${end.offset}`));
  throw new DomainError(
    'OFFSET_OUT_OF_RANGE',
    `nothing was deleted, because offset ${offset} is past the end: ${ends}`,
  );
}

export async function deleteTopic(terminal: Terminal, name: string, options: DestructiveOptions): Promise<void> {
  requireConfirmable(terminal, options, `delete topic ${name}`);
  await withClient(terminal, options, async ({ admin }) => {
    const { topic } = await admin.topics.describe(name);
    const logs = await measureLogs(admin, topic, options);
    const what = `topic ${name} (${describeTotal(topic, logs)})`;
    if (!(await confirmDeletion(terminal, options, admin, what, { topic: name, deleted: false, offsets: logs })))
      return;
    await admin.topics.delete(name);
    await sayDone(terminal, options, `deleted ${what}`, { topic: name, deleted: true });
  });
}

/** Like `confirm`, for deleting a topic or queue. It says what the backup keeps, and then waits for the last records to reach it. */
export async function confirmDeletion(
  terminal: Terminal,
  options: DestructiveOptions,
  admin: Admin,
  what: string,
  plain: object,
): Promise<boolean> {
  let isBackupUnknown = false;
  const backup = await ifAvailable(
    options,
    (bounds) => admin.backup.status(bounds),
    ({ code }) => {
      isBackupUnknown = code !== 'UNIMPLEMENTED';
    },
  );
  const withoutBackup = `permanently delete ${what}${isBackupUnknown ? ', unless the cluster has a backup' : ''}`;
  const action = backup === undefined ? withoutBackup : `delete ${what}. ${describeTopicBackup(backup)}`;
  if (!(await confirm(terminal, options, { action, plain }))) return false;
  if (backup !== undefined) await backUpLastRecords(terminal, options, admin);
  return true;
}

/** A failure does not stop the deletion, which may be the way to free a disk while the store is down. */
async function backUpLastRecords(terminal: Terminal, options: DestructiveOptions, admin: Admin): Promise<void> {
  const signal = terminal.interrupted;
  await ifAvailable(
    options,
    (bounds) => admin.backup.sync({ ...bounds, signal }),
    ({ code, message }) => {
      if (signal.aborted) throw new Cancelled('interrupted, so nothing was changed');
      if (code !== 'UNAUTHORIZED')
        void say(terminal, options, `the topic's last records may not be in the backup: ${message}`);
    },
  );
}
