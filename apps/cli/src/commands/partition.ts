/** `fleetmq partition move`, `attach`, `moves` and `cancel`, which manage replica reassignments. */
import type { Admin, ReassignmentList, WantedReplicas } from '@fleetmq/client';
import {
  CancelReassignmentResponseSchema,
  ListReassignmentsResponseSchema,
  type Reassignment,
  type ReassignmentProgress,
  ReassignmentProgressSchema,
} from '@fleetmq/gen/controller/admin';
import { type PlannedMove, PlannedMoveSchema } from '@fleetmq/gen/controller/cluster';
import { DomainError } from '@fleetmq/shared';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { say } from '../output/notices.ts';
import { type Block, type Column, plainOf, printOne, table } from '../output/print.ts';
import { countOf, formatBytes } from '../output/words.ts';
import { type CommonOptions, pause, sayIfDryRun, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { assertMoved, follow, throttleDefault } from './reassignment.ts';

interface MoveOptions extends CommonOptions {
  readonly partition?: readonly number[];
  readonly to?: readonly number[];
  readonly replicationFactor?: number;
  readonly dryRun?: boolean;
  /** Bytes per second from each broker, or 0 for no limit. */
  readonly throttle?: number;
  /** False with `--no-wait`. */
  readonly wait: boolean;
}

const pollMs = 200;

export async function movePartitions(terminal: Terminal, topic: string, options: MoveOptions): Promise<void> {
  const { output, to, replicationFactor, dryRun = false, throttle = throttleDefault, wait } = options;
  await withClient(terminal, options, async ({ admin }) => {
    const partitions = options.partition ?? (await partitionsOf(admin, topic));
    const wanted = partitions.map(
      (partition): WantedReplicas => ({
        topic,
        partition,
        ...(to !== undefined && { replicas: to }),
        ...(replicationFactor !== undefined && { replicationFactor }),
      }),
    );
    const { id, moves } = await admin.reassignments.start(wanted, {
      validateOnly: dryRun,
      bytesPerSecondMax: throttle,
    });
    const plan = { reassignmentId: id, moves: moves.map((each) => plainOf(PlannedMoveSchema, each)) };
    const isWaiting = wait && id !== '';
    // JSON is a single document at the end. The other formats print the plan first.
    if (output !== 'json' || !isWaiting) {
      await printOne(terminal, output, plan, () => [
        moves.length === 0 ? 'nothing has to move' : table(moves, moveColumns),
      ]);
    }
    await sayIfDryRun(terminal, options);
    if (id !== '') await say(terminal, options, `reassignment ${id}`);
    if (isWaiting) await awaitMove(terminal, options, admin, id, (progress) => ({ ...plan, progress }));
  });
}

export async function attachToMove(terminal: Terminal, id: string, options: CommonOptions): Promise<void> {
  await withClient(terminal, options, ({ admin }) => awaitMove(terminal, options, admin, id, (progress) => progress));
}

/** NDJSON output gets every step, and JSON output gets `toDocument` of the last one. */
async function awaitMove(
  terminal: Terminal,
  options: CommonOptions,
  admin: Admin,
  id: string,
  toDocument: (progress: object) => object,
): Promise<void> {
  const { output } = options;
  const printStep = (now: ReassignmentProgress) => printOne(terminal, output, plainOf(ReassignmentProgressSchema, now));
  const last = await follow(terminal, options, admin, id, output === 'ndjson' ? printStep : undefined);
  if (output === 'json') await printOne(terminal, output, toDocument(plainOf(ReassignmentProgressSchema, last)));
  assertMoved(last);
}

export async function listMoves(
  terminal: Terminal,
  options: CommonOptions & { readonly watch?: boolean },
): Promise<void> {
  await withClient(terminal, options, async ({ admin }) => {
    let printed = '';
    do {
      const list = await admin.reassignments.list();
      const plain = plainOf(ListReassignmentsResponseSchema, list);
      if (JSON.stringify(plain) === printed) continue;
      printed = JSON.stringify(plain);
      if (!(await printOne(terminal, options.output, plain, () => formatList(list)))) return;
    } while (options.watch === true && (await pause(terminal, pollMs)));
  });
}

function formatList({ progress, reassignments }: ReassignmentList): Block[] {
  if (progress.length === 0) return ['no reassignments'];
  return [
    table(progress, progressColumns),
    ...(reassignments.length === 0 ? [] : ['', table(reassignments, movingColumns)]),
  ];
}

export async function cancelMove(terminal: Terminal, id: string, options: DestructiveOptions): Promise<void> {
  const action = `cancel reassignment ${id}`;
  requireConfirmable(terminal, options, action);
  await withClient(terminal, options, async ({ admin }) => {
    const { progress, reassignments } = await admin.reassignments.list();
    if (!progress.some(({ reassignmentId }) => reassignmentId === id)) {
      throw new DomainError('REASSIGNMENT_NOT_FOUND', `there is no reassignment "${id}"`);
    }
    const moving = reassignments.filter(({ reassignmentId }) => reassignmentId === id).length;
    const plan = {
      action: `${action}, which is still moving ${countOf(moving, 'partition')}`,
      plain: { reassignmentId: id, partitions: moving },
    };
    if (!(await confirm(terminal, options, plan))) return;
    const done = await admin.reassignments.cancel(id);
    const { cancelledPartitions, remainingPartitions } = done;
    const rest =
      remainingPartitions === 0 ? '' : `; ${remainingPartitions} must finish, because no old replica is in sync`;
    await printOne(terminal, options.output, plainOf(CancelReassignmentResponseSchema, done), () => [
      `cancelled the move of ${countOf(cancelledPartitions, 'partition')}${rest}`,
    ]);
  });
}

async function partitionsOf(admin: Admin, topic: string): Promise<readonly number[]> {
  return (await admin.topics.describe(topic)).topic.partitions.map(({ partition }) => partition);
}

type Move = Pick<PlannedMove, 'topicPartition' | 'sourceReplicas' | 'targetReplicas'>;

const moveColumns: Column<Move>[] = [
  { title: 'TOPIC', value: ({ topicPartition }) => topicPartition?.topic ?? '' },
  { title: 'PARTITION', value: ({ topicPartition }) => topicPartition?.partition ?? '', align: 'right' },
  { title: 'FROM', value: ({ sourceReplicas }) => sourceReplicas.join(',') },
  { title: 'TO', value: ({ targetReplicas }) => targetReplicas.join(',') },
];

const movingColumns: Column<Reassignment>[] = [
  ...moveColumns,
  { title: 'REASSIGNMENT', value: ({ reassignmentId }) => reassignmentId },
];

const progressColumns: Column<ReassignmentProgress>[] = [
  { title: 'REASSIGNMENT', value: ({ reassignmentId }) => reassignmentId },
  { title: 'STATE', value: ({ endTime }) => (endTime === undefined ? 'running' : 'ended') },
  { title: 'PARTITIONS', value: ({ totalPartitions }) => totalPartitions, align: 'right' },
  { title: 'MOVED', value: ({ donePartitions }) => donePartitions, align: 'right' },
  { title: 'CANCELLED', value: ({ cancelledPartitions }) => cancelledPartitions, align: 'right' },
  { title: 'COPIED', value: ({ copiedBytes }) => formatBytes(copiedBytes), align: 'right' },
  { title: 'TOTAL', value: ({ totalBytes }) => formatBytes(totalBytes), align: 'right' },
  {
    title: 'THROTTLE',
    value: ({ bytesPerSecondMax }) => (bytesPerSecondMax === 0n ? 'none' : `${formatBytes(bytesPerSecondMax)}/s`),
    align: 'right',
  },
];
