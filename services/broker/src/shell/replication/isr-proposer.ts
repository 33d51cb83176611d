/**
 * Sends ISR proposals to the controllers for the partitions that this broker leads, and applies the responses. A
 * proposal is retried until it gets a response, and meanwhile the partition counts both the current and the proposed
 * members (P7).
 *
 * An attempt that got no response may still succeed, which is recorded before the next attempt. At most one proposal
 * per partition is in flight, and at most `callsMax` in total. Partitions are checked periodically while any is
 * unsettled. Once all have settled, checks stop until `wake` is called.
 */
import { BrokerReplicationService } from '@fleetmq/gen/broker/replication';
import { apiVersion, isNeededInIsr, type MetadataImage, mayJoinIsr } from '@fleetmq/metadata';
import type { ControllerCalls } from '@fleetmq/metadata/link';
import {
  type BrokerId,
  type Clock,
  DomainError,
  errorName,
  isDomainError,
  type Logger,
  peerClock,
  Semaphore,
  type Timers,
  type TopicId,
} from '@fleetmq/shared';
import type { IsrProposal } from '../../domain/isr.ts';
import { assignmentFromProto } from '../../wire/partition.ts';
import { Alarm } from '../alarm.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';

export interface IsrProposerOptions {
  readonly localId: number;
  readonly partitions: Partitions;
  readonly image: MetadataImage;
  readonly calls: ControllerCalls;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly brokerEpoch: () => number;
  /** A follower that has not been caught up for this long is proposed for removal. Default 5 s. */
  readonly lagMaxMs: number;
  /** The maximum number of proposals in flight. Default 32. */
  readonly callsMax: number;
  /** How often unsettled partitions are checked. Default 250 ms. */
  readonly periodMs: number;
  readonly onChange: (kind: 'shrink' | 'expand') => void;
}

const callTimeoutMs = 5_000;
const refusalPauseMs = 1_000;

export class IsrProposer {
  readonly #options: IsrProposerOptions;
  readonly #calls: Semaphore;
  readonly #alarm: Alarm;
  readonly #busy = new Set<Replica>();
  /** A partition pauses briefly after a rejection, because the metadata that explains it has yet to arrive. */
  readonly #pausedUntilMs = new WeakMap<Replica, number>();
  readonly #stopping = new AbortController();
  /** Saves reading the clock in `wake`, which runs several times per batch. */
  #isAwake = false;

  constructor(options: IsrProposerOptions) {
    this.#options = { ...options, clock: peerClock(options.clock) };
    this.#calls = new Semaphore(options.callsMax);
    this.#alarm = new Alarm({ ...this.#options, onRing: (nowMs) => this.#look(nowMs) });
  }

  /** Call this when a partition that this broker leads has changed, or a broker has joined or left. */
  wake(): void {
    if (!this.#isAwake) this.#alarm.within(this.#options.periodMs);
    this.#isAwake = true;
  }

  stop(): void {
    this.#alarm[Symbol.dispose]();
    this.#stopping.abort(new DomainError('SHUTTING_DOWN', 'the broker is shutting down'));
  }

  /** Returns the epoch of a broker that may join the replica's ISR now, and otherwise undefined. */
  joinerEpoch({ topicId, partition, config }: Replica, brokerId: BrokerId): number | undefined {
    const { image } = this.#options;
    const broker = image.broker(brokerId);
    if (broker === undefined || !mayJoinIsr(broker)) return undefined;
    const assigned = broker.slow && image.partition(topicId as TopicId, partition);
    return assigned && !isNeededInIsr(brokerId, assigned, config.minInsyncReplicas, image)
      ? undefined
      : broker.brokerEpoch;
  }

  /** Sends the proposals that are due, and returns when to check again. */
  #look(nowMs: number): number {
    const { partitions, lagMaxMs, periodMs } = this.#options;
    this.#isAwake = false;
    let isSettled = true;
    for (const replica of partitions.all()) {
      const { leader } = replica.state;
      if (leader === undefined) continue;
      isSettled &&= leader.isSettled;
      if (this.#busy.has(replica) || nowMs < (this.#pausedUntilMs.get(replica) ?? 0)) continue;
      leader.maintainIsr(nowMs, lagMaxMs, (id) => this.joinerEpoch(replica, id as BrokerId), replica.log?.startOffset);
      const { pending } = leader.isr;
      if (pending !== undefined) void this.#propose(replica, pending);
    }
    return isSettled ? Number.POSITIVE_INFINITY : nowMs + periodMs;
  }

  async #propose(replica: Replica, proposal: IsrProposal): Promise<void> {
    this.#busy.add(replica);
    try {
      await this.#calls.run(() => this.#send(replica, proposal));
    } finally {
      this.#busy.delete(replica);
    }
  }

  async #send(replica: Replica, proposal: IsrProposal): Promise<void> {
    const { leader } = replica.state;
    if (leader === undefined || leader.isr.pending !== proposal || this.#stopping.signal.aborted) return;
    const { calls, localId, brokerEpoch, image } = this.#options;
    const sizeBefore = leader.isr.committed.length;
    const epochOf = (id: number): number =>
      proposal.joinerEpochs.get(id) ?? image.broker(id as BrokerId)?.brokerEpoch ?? 0;
    const inSyncReplicas = proposal.members.map((id) => {
      return { brokerId: id, brokerEpoch: BigInt(id === localId ? brokerEpoch() : epochOf(id)) };
    });
    const request = {
      version: apiVersion,
      brokerId: localId,
      brokerEpoch: BigInt(brokerEpoch()),
      topicId: replica.topicId,
      partition: replica.partition,
      leaderEpoch: leader.leaderEpoch,
      partitionEpoch: proposal.partitionEpoch,
      inSyncReplicas,
    };
    try {
      const options = { signal: this.#stopping.signal, timeoutMs: callTimeoutMs };
      const answer = await calls.unary(BrokerReplicationService.method.updateISR, request, options);
      if (answer.errorCode !== 0)
        this.#onRefused(replica, proposal, new DomainError(errorName(answer.errorCode), answer.errorMessage));
      if (answer.partition !== undefined) {
        // Applying this ISR with an older version's settings could commit records that the controllers consider
        // impossible to commit. Wait for the watch, which delivers both.
        if (answer.metadataVersion > image.version) leader.isr.markUncertain(proposal);
        else replica.assign(assignmentFromProto(answer.partition));
      }
      if (answer.errorCode === 0) this.#onAccepted(replica, proposal, sizeBefore);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#onError(replica, proposal, error);
    }
  }

  #onAccepted({ name }: Replica, { members }: IsrProposal, sizeBefore: number): void {
    const kind = members.length < sizeBefore ? 'shrink' : 'expand';
    this.#options.onChange(kind);
    this.#options.logger.info({ partition: name, inSyncReplicas: members }, `ISR ${kind} accepted`);
  }

  #onError(replica: Replica, proposal: IsrProposal, error: DomainError): void {
    if (this.#stopping.signal.aborted) return;
    if (error.outcomeUnknown || mayHaveActed.has(error.code)) replica.state.leader?.isr.markUncertain(proposal);
    else this.#onRefused(replica, proposal, error);
  }

  #onRefused(replica: Replica, proposal: IsrProposal, error: DomainError): void {
    replica.state.leader?.isr.refuse(proposal);
    this.#pausedUntilMs.set(replica, this.#options.clock.monotonicMs() + refusalPauseMs);
    const fields = { partition: replica.name, members: proposal.members, code: error.code, reason: error.message };
    this.#options.logger.warn(fields, 'the controllers rejected an ISR change');
  }
}

/** Errors after which the call may still have taken effect. */
const mayHaveActed: ReadonlySet<string> = new Set(['TIMEOUT', 'SHUTTING_DOWN', 'CANCELLED', 'UNKNOWN_ERROR']);
