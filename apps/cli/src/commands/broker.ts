/** `fleetmq broker list | drain | remove`: who they are; a broker hands over what it leads, and, on request, what it holds; and is forgotten. */
import type { Admin, DrainedBroker } from '@fleetmq/client';
import type { PartitionMetadata } from '@fleetmq/gen/common/metadata';
import { formatTopicPartition, isDomainError } from '@fleetmq/shared';
import { Unhealthy } from '../failure.ts';
import { UsageError } from '../parse.ts';
import { plainOf, printOne, printRows } from '../print.ts';
import { startProgress } from '../progress.ts';
import { assertMoved, follow, throttleDefault } from '../reassignment.ts';
import { type CommonOptions, confirm, listFormats, outputOf, say, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { pause } from '../watching.ts';
import { brokerColumns } from './cluster.ts';

export async function listBrokers(terminal: Terminal, options: CommonOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { BrokerMetadataSchema } = await import('@fleetmq/gen/common/metadata');
  await withClient(terminal, options, async ({ admin }) => {
    await printRows(terminal, format, await admin.brokers(), brokerColumns, (each) =>
      plainOf(BrokerMetadataSchema, each),
    );
  });
}

export interface DrainOptions extends CommonOptions {
  readonly moveReplicas?: boolean;
  readonly cancel?: boolean;
  /** Bytes per second and broker; 0: none. Default `throttleDefault`. */
  readonly throttle?: number;
  /** False with `--no-wait`. */
  readonly wait: boolean;
}

/** Partitions that an error names, at most. */
const namesMax = 10;

/** Partitions whose other replicas are not in sync stay with it: it is asked for again until they can go. */
export async function drainBroker(terminal: Terminal, id: number, options: DrainOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { moveReplicas = false, cancel = false, wait } = options;
  if (options.throttle !== undefined && !moveReplicas) throw new UsageError('--throttle is for --move-replicas');
  if (moveReplicas && cancel) throw new UsageError('replicas that moved stay where they are: give only --cancel');
  await withClient(terminal, options, async ({ admin }) => {
    const drain = () =>
      admin.drainBroker(id, {
        moveReplicas,
        cancel,
        ...(moveReplicas && { bytesPerSecondMax: options.throttle ?? throttleDefault }),
      });
    const begun = await drain();
    const { reassignmentId } = begun;
    if (reassignmentId !== '') await say(terminal, options, `reassignment ${reassignmentId}`);
    let { remainingLeaders } = begun;
    const isEmpty = wait && moveReplicas && (await untilEmpty(terminal, options, { admin, id, begun, drain }));
    if (isEmpty) remainingLeaders = 0;
    else if (wait && !cancel) remainingLeaders = await untilDrained(terminal, options, admin, id);
    const plain = { brokerId: id, remainingLeaders, reassignmentId };
    await printOne(terminal, format, plain, () => {
      if (cancel) return `broker ${id} serves\n`;
      return isEmpty ? `broker ${id} holds no replicas\n` : `broker ${id} leads ${remainingLeaders} partitions\n`;
    });
  });
}

interface Emptying {
  readonly admin: Admin;
  readonly id: number;
  readonly begun: DrainedBroker;
  readonly drain: () => Promise<DrainedBroker>;
}

/**
 * Whether it holds no replica any more; false when the user has seen enough. What somebody else moves away is waited for, and what
 * the broker got meanwhile goes, too.
 */
async function untilEmpty(
  terminal: Terminal,
  options: DrainOptions,
  { admin, id, begun, drain }: Emptying,
): Promise<boolean> {
  let { reassignmentId } = begun;
  for (;;) {
    if (reassignmentId !== '') assertMoved(await follow(terminal, options, { admin, id: reassignmentId }));
    if (terminal.interrupted.aborted) return false;
    // Asked first: what has left by now is not there when the controllers look for more to move.
    const { reassignments } = await admin.reassignments.list();
    const leaving = reassignments.find(({ sourceReplicas }) => sourceReplicas.includes(id));
    ({ reassignmentId } = await drain());
    if (reassignmentId !== '') continue;
    if (leaving === undefined) return true;
    await follow(terminal, options, { admin, id: leaving.reassignmentId });
  }
}

async function untilDrained(terminal: Terminal, options: DrainOptions, admin: Admin, id: number): Promise<number> {
  let { remainingLeaders } = await admin.drainBroker(id);
  if (remainingLeaders === 0) return 0;
  const total = remainingLeaders;
  await say(terminal, options, `broker ${id} leads ${total} partitions that no other replica could lead yet`);
  const bar = await startProgress(terminal, options, total);
  try {
    let lookedAt = 0;
    while (remainingLeaders > 0 && (await pause(500, terminal.interrupted))) {
      const before = remainingLeaders;
      ({ remainingLeaders } = await admin.drainBroker(id));
      bar.update(Math.max(0, total - remainingLeaders), `${remainingLeaders} to hand over`);
      // It asks for every topic: only where nothing goes on, and once.
      if (remainingLeaders !== before || remainingLeaders === lookedAt) continue;
      lookedAt = remainingLeaders;
      refuseIfAlone(id, remainingLeaders, await ledAlone(admin, id));
    }
    return remainingLeaders;
  } finally {
    bar.stop();
  }
}

/** Waiting for another replica makes no sense where there is none. */
function refuseIfAlone(id: number, remainingLeaders: number, alone: readonly string[]): void {
  if (remainingLeaders === 0 || alone.length < remainingLeaders) return;
  const more = alone.length > namesMax ? ` and ${alone.length - namesMax} more` : '';
  throw new Unhealthy(
    `no other broker has a replica of ${alone.slice(0, namesMax).join(', ')}${more}: broker ${id} leads them until they are ` +
      `moved, by fleetmq broker drain ${id} --move-replicas`,
  );
}

/** Partitions whose only replica is on the broker. */
async function ledAlone(admin: Admin, id: number): Promise<readonly string[]> {
  const names: string[] = [];
  for (const { name } of await admin.listTopics({ includeInternal: true })) {
    for (const { partition, leaderId, replicas } of await partitionsOf(admin, name)) {
      if (leaderId === id && replicas.length === 1) names.push(formatTopicPartition(name, partition));
    }
  }
  return names;
}

/** None of a topic that was deleted since it was listed. */
async function partitionsOf(admin: Admin, name: string): Promise<readonly PartitionMetadata[]> {
  try {
    return (await admin.describeTopic(name)).topic.partitions;
  } catch (error) {
    if (isDomainError(error) && error.code === 'TOPIC_NOT_FOUND') return [];
    throw error;
  }
}

export interface RemoveOptions extends CommonOptions {
  readonly force?: boolean;
  readonly yes?: boolean;
}

export async function removeBroker(terminal: Terminal, id: number, options: RemoveOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { force = false, yes } = options;
  await confirm(terminal, `Remove broker ${id} from the cluster?`, yes);
  await withClient(terminal, options, ({ admin }) => admin.unregisterBroker(id, { force }));
  await printOne(terminal, format, { brokerId: id }, () => `broker ${id} is removed\n`);
}
