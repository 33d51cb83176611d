/** `fleetmq broker`. */
import type { Admin, DrainedBroker } from '@fleetmq/client';
import { BrokerMetadataSchema, BrokerState, type PartitionMetadata } from '@fleetmq/gen/common/metadata';
import { DomainError, formatTopicPartition, isDomainError } from '@fleetmq/shared';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { Cancelled, Unhealthy } from '../failure.ts';
import { say } from '../output/notices.ts';
import { plainOf, printOne, printRows } from '../output/print.ts';
import { startProgress } from '../output/progress.ts';
import { countOf, listOf } from '../output/words.ts';
import { type CommonOptions, pause, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { limitWait, type Wait } from '../wait-limit.ts';
import { brokerColumns } from './node-tables.ts';
import { assertMoved, follow, throttleDefault } from './reassignment.ts';

export async function listBrokers(terminal: Terminal, options: CommonOptions): Promise<void> {
  const brokers = await withClient(terminal, options, ({ admin }) => admin.brokers());
  await printRows(terminal, options.output, brokers, brokerColumns, (each) => plainOf(BrokerMetadataSchema, each));
}

interface DrainOptions extends CommonOptions {
  readonly moveReplicas?: boolean;
  readonly cancel?: boolean;
  /** Bytes per second from each broker, or 0 for no limit. */
  readonly throttle?: number;
  /** False with `--no-wait`. */
  readonly wait: boolean;
}

export async function drainBroker(terminal: Terminal, id: number, options: DrainOptions): Promise<void> {
  const { moveReplicas = false, cancel = false, throttle = throttleDefault, wait } = options;
  await withClient(terminal, options, async ({ admin }) => {
    const drain = (): Promise<DrainedBroker> =>
      admin.drainBroker(id, { moveReplicas, cancel, ...(moveReplicas && { bytesPerSecondMax: throttle }) });
    const { reassignmentId, remainingLeaders: leadersAtStart } = await drain();
    if (reassignmentId !== '') await say(terminal, options, `reassignment ${reassignmentId}`);
    const isWaiting = wait && !cancel;
    if (isWaiting && moveReplicas) await untilEmpty(terminal, options, { admin, id, reassignmentId, drain });
    else if (isWaiting) await limitWait(terminal, options, (limited) => untilLeadsNothing(limited, options, admin, id));
    const remainingLeaders = isWaiting ? 0 : leadersAtStart;
    await printOne(terminal, options.output, { brokerId: id, remainingLeaders, reassignmentId }, () => {
      if (cancel) return [`broker ${id} can lead partitions again`];
      if (isWaiting && moveReplicas) return [`broker ${id} holds no replicas`];
      return [`broker ${id} leads ${countOf(remainingLeaders, 'partition')}`];
    });
  });
}

interface Drain {
  readonly admin: Admin;
  readonly id: number;
  readonly reassignmentId: string;
  readonly drain: () => Promise<DrainedBroker>;
}

/** Also waits for other reassignments that move replicas off the broker, and moves any replicas that it gained in the meantime. */
async function untilEmpty(
  terminal: Terminal,
  options: DrainOptions,
  { admin, id, reassignmentId, drain }: Drain,
): Promise<void> {
  for (let current = reassignmentId; ;) {
    if (current !== '') assertMoved(await follow(terminal, options, admin, current));
    // List first: a replica that has left by now cannot be missed when the controllers look for more to move.
    const { reassignments } = await admin.reassignments.list();
    const leaving = reassignments.find(({ sourceReplicas }) => sourceReplicas.includes(id));
    current = (await drain()).reassignmentId;
    if (current !== '') continue;
    if (leaving === undefined) return;
    await follow(terminal, options, admin, leaving.reassignmentId);
  }
}

/** A partition keeps its leader until another replica is in sync, so the request is repeated until none is left. */
async function untilLeadsNothing(
  { terminal, noteProgress }: Wait,
  options: DrainOptions,
  admin: Admin,
  id: number,
): Promise<void> {
  let { remainingLeaders } = await admin.drainBroker(id);
  if (remainingLeaders === 0) return;
  const total = remainingLeaders;
  await say(
    terminal,
    options,
    `waiting for another in-sync replica in ${countOf(total, 'partition')} led by broker ${id}`,
  );
  const bar = await startProgress(terminal, options, total);
  try {
    let checkedAt = 0;
    while (remainingLeaders > 0) {
      noteProgress(String(remainingLeaders));
      if (!(await pause(terminal, 500))) {
        throw new Cancelled(`stopped waiting, but broker ${id} still leads ${countOf(remainingLeaders, 'partition')}`);
      }
      const before = remainingLeaders;
      ({ remainingLeaders } = await admin.drainBroker(id));
      bar.update(Math.max(0, total - remainingLeaders), `${remainingLeaders} left`);
      // The check describes every topic, so it runs only once for each stall.
      if (remainingLeaders !== before || remainingLeaders === checkedAt) continue;
      checkedAt = remainingLeaders;
      const alone = await unreplicatedOn(admin, id);
      if (alone.length < remainingLeaders) continue;
      const remedy = `fleetmq broker drain ${id} --move-replicas`;
      throw new Unhealthy(`no other broker has a replica of ${listOf(alone)}: move them with ${remedy}`, remedy);
    }
  } finally {
    bar.stop();
  }
}

/** The partitions whose only replica is on the broker. */
async function unreplicatedOn(admin: Admin, id: number): Promise<readonly string[]> {
  const names: string[] = [];
  for (const { name } of await admin.topics.list({ includeInternal: true })) {
    for (const { partition, leaderId, replicas } of await partitionsOf(admin, name)) {
      if (leaderId === id && replicas.length === 1) names.push(formatTopicPartition(name, partition));
    }
  }
  return names;
}

/** Empty for a topic that was deleted after it was listed. */
async function partitionsOf(admin: Admin, name: string): Promise<readonly PartitionMetadata[]> {
  try {
    return (await admin.topics.describe(name)).topic.partitions;
  } catch (error) {
    if (isDomainError(error) && error.code === 'TOPIC_NOT_FOUND') return [];
    throw error;
  }
}

export async function removeBroker(
  terminal: Terminal,
  id: number,
  options: DestructiveOptions & { readonly force?: boolean },
): Promise<void> {
  const action = `remove broker ${id} from the cluster`;
  requireConfirmable(terminal, options, action);
  await withClient(terminal, options, async ({ admin }) => {
    if (options.dryRun === true && !(await admin.brokers()).some(({ broker }) => broker?.id === `${id}`)) {
      throw new DomainError('BROKER_NOT_FOUND', `broker ${id} is not registered`);
    }
    if (!(await confirm(terminal, options, { action, plain: { brokerId: id } }))) return;
    const unregister = (): Promise<void> => admin.unregisterBroker(id, { force: options.force ?? false });
    try {
      await unregister();
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'INVALID_REQUEST') throw error;
      await whileDraining(terminal, options, admin, id);
      await unregister();
    }
    await printOne(terminal, options.output, { brokerId: id }, () => [`removed broker ${id}`]);
  });
}

/** This is over three times the default of `broker.session-timeout-ms`. */
const sessionWaitMs = 10_000;

/**
 * A broker that was stopped a moment ago is still draining until the controllers miss its heartbeats, and cannot be removed before
 * then. One that is still draining after the wait is probably running.
 */
async function whileDraining(terminal: Terminal, options: CommonOptions, admin: Admin, id: number): Promise<void> {
  const isDraining = async (): Promise<boolean> => {
    // Without the list, the controllers' refusal is the more useful error.
    const brokers = await admin.brokers().catch(() => []);
    return brokers.some(({ broker, state }) => broker?.id === `${id}` && state === BrokerState.DRAINING);
  };
  if (!(await isDraining())) return;
  await say(terminal, options, `waiting for the session of broker ${id} to expire`);
  const deadlineMs = performance.now() + sessionWaitMs;
  do {
    if (!(await pause(terminal, 250))) throw new Cancelled(`stopped waiting, and broker ${id} was not removed`);
  } while (performance.now() < deadlineMs && (await isDraining()));
}
