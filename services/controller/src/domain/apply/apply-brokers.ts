/**
 * Applies the broker commands (register, fence, unfence, drain and remove) and their effects on the broker's
 * partitions, for which `elect.ts` has the rules.
 *
 * A broker is `fenced` when it registers, becomes `active` once it has caught up, is `draining` before it stops, and is
 * fenced again if its heartbeats stop. A broker that an operator has drained stays `draining` across restarts. Each
 * registration is a new incarnation whose epoch is the index of its log entry. Commands for an older incarnation are
 * rejected with STALE_BROKER_EPOCH.
 *
 * A broker that returns after an unclean shutdown, or with a different data directory, does not count toward any ISR
 * until a live leader has seen it catch up. If no in-sync replica is left, `apply-proven.ts` verifies its log instead.
 * The last in-sync replica cannot register with a new data directory, because it would lead with an empty log
 * (KIP-966). `lost-logs.ts` works out what a registration reveals about the disk.
 */

import {
  type BrokerImage,
  type BrokerState,
  type MetadataEvent,
  mayJoinIsr,
  type PartitionImage,
  unsupportedFeature,
} from '@fleetmq/metadata';
import { type BrokerEpoch, type BrokerId, DomainError, formatTopicPartition } from '@fleetmq/shared';
import type {
  BrokerLife,
  DrainBroker,
  FenceBroker,
  RegisterBroker,
  UnfenceBroker,
  UnregisterBroker,
} from '../commands.ts';
import { type BrokerStates, handedOver, type StateOf, withBroker, withoutBroker, withStopping } from '../elect.ts';
import { lostSince } from '../lost-logs.ts';
import { MinInsync } from '../min-insync.ts';
import { arrived, MoveTally } from '../moves.ts';
import { wasRemoved } from '../servers/registry.ts';
import { type Applied, type ApplyContext, type MetadataView, metadataLevel } from '../view.ts';

export function applyRegisterBroker(
  view: MetadataView,
  command: RegisterBroker,
  context: ApplyContext,
): Applied<BrokerEpoch> {
  const { brokerId } = command;
  const before = view.broker(brokerId);
  if (before !== undefined && before.incarnationId === command.incarnationId) {
    return { events: [], result: before.brokerEpoch };
  }
  if (before === undefined && wasRemoved(view, brokerId)) {
    const text = `server ${brokerId} was removed from the cluster: join again with an empty data directory and a new invitation`;
    // This error gives the process the exit code after which a supervisor does not restart it.
    throw new DomainError('INVALID_CONFIG', text);
  }
  if (before !== undefined && before.diskId !== command.diskId) checkNewDisk(view, before);
  const leaving = lostSince(before, command, metadataLevel(view));

  const broker: BrokerImage = {
    brokerId,
    brokerEpoch: context.index as number as BrokerEpoch,
    incarnationId: command.incarnationId,
    rackId: command.rackId,
    endpoints: command.endpoints,
    state: 'fenced',
    diskId: command.diskId,
    features: command.features,
    ...(metadataLevel(view) >= 3 && (before === undefined || leaving === 'nothing') ? { cleanStart: true } : {}),
    ...(before?.drained === true ? { drained: true } : {}),
  };
  checkFeatures(view, command);
  const brokers = brokerStatesOf(view, brokerId, 'fenced');
  const partitions = changedPartitions({ view, brokerId, brokers, context }, (partition) =>
    withoutBroker(partition, brokerId, { leaving, brokers }),
  );
  return { events: [{ kind: 'broker-changed', broker }, ...partitions], result: broker.brokerEpoch };
}

export function applyFenceBroker(view: MetadataView, command: FenceBroker, context: ApplyContext): Applied<undefined> {
  const broker = requireLife(view, command);
  if (broker.state === 'fenced') return { events: [], result: undefined };
  const { brokerId } = broker;
  const brokers = brokerStatesOf(view, brokerId, 'fenced');
  const partitions = changedPartitions({ view, brokerId, brokers, context }, (partition) =>
    withoutBroker(partition, brokerId, { leaving: 'sync', brokers }),
  );
  return { events: [inState(broker, 'fenced'), ...partitions], result: undefined };
}

export function applyUnfenceBroker(
  view: MetadataView,
  command: UnfenceBroker,
  context: ApplyContext,
): Applied<undefined> {
  const broker = requireLife(view, command);
  const isKept = metadataLevel(view) >= 3 && broker.drained === true;
  if (isKept && command.cancelDrain === true) return applyCancelDrain(view, broker, context);
  const state = isKept ? 'draining' : 'active';
  if (broker.state === state) return { events: [], result: undefined };
  return { events: [inState(broker, state), ...servedAgain(view, broker, state, context)], result: undefined };
}

/** A fenced broker stays fenced, but becomes active rather than draining when it is unfenced. */
function applyCancelDrain(
  view: MetadataView,
  { drained: _, ...broker }: BrokerImage,
  context: ApplyContext,
): Applied<undefined> {
  if (broker.state === 'fenced') return { events: [{ kind: 'broker-changed', broker }], result: undefined };
  return { events: [inState(broker, 'active'), ...servedAgain(view, broker, 'active', context)], result: undefined };
}

function servedAgain(
  view: MetadataView,
  { brokerId }: BrokerImage,
  state: BrokerState,
  context: ApplyContext,
): MetadataEvent[] {
  const brokers = brokerStatesOf(view, brokerId, state);
  return changedPartitions({ view, brokerId, brokers, context }, (partition) => withBroker(partition, brokers));
}

/**
 * Repeating the command transfers the partitions that have since gained a second in-sync replica. A fenced broker has
 * no leadership to transfer.
 */
export function applyDrainBroker(view: MetadataView, command: DrainBroker, context: ApplyContext): Applied<undefined> {
  const before = requireLife(view, command);
  const { brokerId } = before;
  const broker = { ...before, ...(metadataLevel(view) >= 3 ? drainFlags(before, command) : {}) };
  const isNew = broker.drained !== before.drained || broker.stopping !== before.stopping;
  if (before.state === 'fenced') {
    return { events: isNew ? [{ kind: 'broker-changed', broker }] : [], result: undefined };
  }
  const brokers = brokerStatesOf(view, brokerId, 'draining');
  const leave = leaving(view, broker);
  const partitions = changedPartitions({ view, brokerId, brokers, context }, leave);
  const changed = isNew || before.state !== 'draining' ? [inState(broker, 'draining')] : [];
  return { events: [...changed, ...partitions], result: undefined };
}

function drainFlags(
  { state }: BrokerImage,
  { stopping, keep }: DrainBroker,
): Pick<BrokerImage, 'drained' | 'stopping'> {
  return {
    ...(keep === true ? { drained: true } : {}),
    ...(stopping === true && state !== 'fenced' ? { stopping: true } : {}),
  };
}

/**
 * Returns the rule by which a draining broker leaves a partition: it transfers leadership, and also leaves the ISR if
 * it is about to stop.
 */
function leaving(
  view: MetadataView,
  { brokerId, stopping }: BrokerImage,
): (partition: PartitionImage) => PartitionImage {
  const stateOf = statesOf(view, brokerId, 'draining');
  const minimum = new MinInsync(view);
  return (partition) =>
    stopping === true
      ? withStopping(partition, brokerId, { stateOf, minInsync: minimum.of(partition) })
      : handedOver(partition, brokerId, stateOf);
}

export function applyUnregisterBroker(
  view: MetadataView,
  command: UnregisterBroker,
  context: ApplyContext,
): Applied<undefined> {
  const { brokerId } = command;
  const broker = requireBroker(view, brokerId);
  if (broker.state !== 'fenced') {
    throw new DomainError(
      'INVALID_REQUEST',
      `broker ${brokerId} is ${broker.state}: stop it first, and wait for its session to expire`,
    );
  }
  refuseIfLastInSync(view, brokerId, 'were unregistered');
  refuseIfTarget(view, brokerId, 'unregistered');
  const brokers = brokerStatesOf(view, brokerId, undefined);
  const partitions = changedPartitions({ view, brokerId, brokers, context }, (partition) =>
    withoutBroker(partition, brokerId, { leaving: 'log', brokers }),
  );
  return { events: [...partitions, { kind: 'broker-removed', brokerId }], result: undefined };
}

/** Returns the broker if `life` is its current incarnation. Throws BROKER_NOT_FOUND or STALE_BROKER_EPOCH. */
export function requireLife(view: MetadataView, life: BrokerLife): BrokerImage {
  const broker = requireBroker(view, life.brokerId);
  if (broker.brokerEpoch !== life.brokerEpoch) {
    const text = `broker ${life.brokerId} has epoch ${broker.brokerEpoch}, not ${life.brokerEpoch}`;
    const lost = ': the controllers have lost this registration; restart the broker with its data directory';
    throw new DomainError('STALE_BROKER_EPOCH', life.brokerEpoch > broker.brokerEpoch ? text + lost : text);
  }
  return broker;
}

export function requireBroker(view: MetadataView, brokerId: BrokerId): BrokerImage {
  const broker = view.broker(brokerId);
  if (broker === undefined) throw new DomainError('BROKER_NOT_FOUND', `broker ${brokerId} is not registered`);
  return broker;
}

/** Counts the partitions that a draining broker has yet to leave. */
export interface DrainWork {
  /** Partitions that the broker can leave now. */
  readonly ready: number;
  /** Partitions that a stopping broker could leave once another replica, which is in service, joins the ISR. */
  readonly awaited: number;
}

export function drainWork(view: MetadataView, broker: BrokerImage): DrainWork {
  const leave = leaving(view, broker);
  const minimum = new MinInsync(view);
  let [ready, awaited] = [0, 0];
  for (const partition of view.partitionsOfBroker(broker.brokerId)) {
    if (leave(partition) !== partition) ready++;
    else if (broker.stopping === true && isAwaited(view, partition, broker, minimum.of(partition))) awaited++;
  }
  return { ready, awaited };
}

function isAwaited(
  view: MetadataView,
  { replicas, inSyncReplicas }: PartitionImage,
  { brokerId }: BrokerImage,
  minInsync: number,
): boolean {
  if (!inSyncReplicas.includes(brokerId) || inSyncReplicas.length > minInsync) return false;
  return replicas.some((other) => {
    const broker = view.broker(other);
    // A demoted broker catches up only once commits stop, which they do when this one is gone.
    return broker !== undefined && mayJoinIsr(broker) && !broker.slow && !inSyncReplicas.includes(other);
  });
}

function checkNewDisk(view: MetadataView, before: BrokerImage): void {
  if (before.state !== 'fenced') {
    throw new DomainError(
      'DUPLICATE_REQUEST',
      `broker ${before.brokerId} is already ${before.state} with a different ` +
        'data directory: put that directory back, or give this broker a different ID if it is another one',
    );
  }
  refuseIfLastInSync(view, before.brokerId, 'started with a different data directory');
}

function refuseIfLastInSync(view: MetadataView, brokerId: BrokerId, what: string): void {
  const last = view
    .partitionsOfBroker(brokerId)
    .filter(({ inSyncReplicas }) => inSyncReplicas.length === 1 && inSyncReplicas[0] === brokerId);
  const first = last[0];
  if (first === undefined) return;
  const name = formatTopicPartition(view.topicById(first.topicId)?.name ?? first.topicId, first.partition);
  throw new DomainError(
    'INVALID_REQUEST',
    `broker ${brokerId} is the last in-sync replica of ${last.length} partitions, including ${name}, whose ` +
      `records would be lost if it ${what}: restore its data directory, or delete these topics`,
  );
}

/** Throws REASSIGNMENT_IN_PROGRESS if the broker is a target replica of a running reassignment. */
export function refuseIfTarget(view: MetadataView, brokerId: BrokerId, what: string): void {
  const first = view.partitionsOfBroker(brokerId).find(({ move }) => move?.targetReplicas.includes(brokerId));
  if (first?.move === undefined) return;
  const name = formatTopicPartition(view.topicById(first.topicId)?.name ?? first.topicId, first.partition);
  throw new DomainError(
    'REASSIGNMENT_IN_PROGRESS',
    `broker ${brokerId} cannot be ${what} while reassignment ${first.move.reassignmentId} is moving ${name} to it`,
  );
}

/** Throws UNSUPPORTED_VERSION if the broker does not support a feature level that the cluster uses. */
function checkFeatures(view: MetadataView, { brokerId, features }: RegisterBroker): void {
  const why = unsupportedFeature(view.cluster.features, features);
  if (why === undefined) return;
  throw new DomainError('UNSUPPORTED_VERSION', `broker ${brokerId} is too old for this cluster: ${why}`);
}

interface BrokerChange {
  readonly view: MetadataView;
  readonly brokerId: BrokerId;
  /** The broker states after the command. */
  readonly brokers: BrokerStates;
  readonly context: ApplyContext;
}

/** Applies `change` to the broker's partitions, and returns the events for them and for their reassignments. */
export function changedPartitions(
  { view, brokerId, brokers, context }: BrokerChange,
  change: (partition: PartitionImage) => PartitionImage,
): MetadataEvent[] {
  const events: MetadataEvent[] = [];
  const tally = new MoveTally();
  for (const before of view.partitionsOfBroker(brokerId)) {
    const partition = arrived(change(before), brokers.stateOf);
    if (partition === before) continue;
    tally.note(before, partition);
    events.push({ kind: 'partition-changed', partition });
  }
  return [...events, ...tally.events(view, context.timestampMs)];
}

/** Returns a lookup of broker states in which the broker `changed` already has its new `state`. */
export function statesOf(view: MetadataView, changed?: BrokerId, state?: BrokerState): StateOf {
  return (brokerId) => (brokerId === changed ? state : view.broker(brokerId)?.state);
}

/** Like `statesOf`, but also reports which brokers' logs are known to be intact. */
export function brokerStatesOf(view: MetadataView, changed?: BrokerId, state?: BrokerState): BrokerStates {
  const isKept = metadataLevel(view) >= 3;
  return {
    stateOf: statesOf(view, changed, state),
    isProven: (brokerId) => !isKept || view.broker(brokerId)?.cleanStart === true,
  };
}

/** Only a draining broker keeps its `stopping` flag. A fenced one has already stopped. */
function inState({ stopping, ...broker }: BrokerImage, state: BrokerState): MetadataEvent {
  const isStopping = stopping === true && state === 'draining';
  return { kind: 'broker-changed', broker: { ...broker, state, ...(isStopping ? { stopping } : {}) } };
}
