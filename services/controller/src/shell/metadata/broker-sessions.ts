/**
 * Manages broker sessions on the leader: registration, heartbeats, and fencing when a session expires.
 *
 * Heartbeats are not written to the log; only their consequences are (fence, unfence, drain and leadership transfer).
 * Sessions use the monotonic clock. After an election, or a pause of this process, every broker gets a full session
 * timeout, because the missed heartbeats may be this node's fault. `domain/liveness.ts` decides which sessions have
 * expired, and `domain/apply/apply-brokers.ts` applies the result.
 */
import type { BrokerImage } from '@fleetmq/metadata';
import {
  type BrokerEpoch,
  type BrokerId,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  type Timer,
  type Timers,
} from '@fleetmq/shared';
import { type DrainWork, drainWork, requireBroker, requireLife } from '../../domain/apply/apply-brokers.ts';
import type { BrokerLife, MetadataCommand, RegisterBroker } from '../../domain/commands.ts';
import { planGivingUp } from '../../domain/give-up.ts';
import type { FailedReplica, Heartbeat, HeartbeatAnswer } from '../../domain/heartbeat.ts';
import { Liveness } from '../../domain/liveness.ts';
import { lostSince } from '../../domain/lost-logs.ts';
import { type LogEnd, ProvenLogs } from '../../domain/proven-logs.ts';
import { type MetadataView, metadataLevel } from '../../domain/view.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import type { Proposals } from '../raft/propose.ts';
import { inTurns } from './in-turns.ts';
import type { LeaderView } from './leader-view.ts';

export interface BrokerSessionsOptions {
  readonly view: () => MetadataView;
  readonly leader: LeaderView;
  readonly leadership: LeadershipState;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** A broker without a heartbeat for so long is fenced. Default 3 s. */
  readonly sessionTimeoutMs: number;
  /** What brokers are told to send heartbeats by. */
  readonly heartbeatMs: number;
  /** A broker tells how far partitions have come that it leads. Must not throw. */
  readonly onMoving: (beat: Heartbeat) => void;
  /** Resolves with whether another controller leads. */
  readonly handOver: () => Promise<boolean>;
}

/** A leader that hears no broker and is elected again within so many sessions has given every other controller its turn. */
const roundSessions = 10;

export class BrokerSessions implements Disposable {
  readonly #options: BrokerSessionsOptions;
  readonly #liveness: Liveness;
  readonly #provenLogs = new ProvenLogs();
  /** What each broker told with its last heartbeat. */
  readonly #failures = new Map<
    BrokerId,
    { readonly brokerEpoch: BrokerEpoch; readonly replicas: readonly FailedReplica[] }
  >();
  readonly #fullDisks = new Map<BrokerId, { readonly brokerEpoch: BrokerEpoch; readonly freeBytes: number }>();
  #isElecting = false;
  /** Brokers whose fencing is under way. */
  readonly #fencing = new Set<BrokerId>();
  readonly #checkMs: number;
  readonly #ticker: Timer;
  #checkedAtMs: number;
  #wasLeader = false;
  /** The attempt to hand over, of a leader that hears nobody: one until it hears somebody. */
  #handingOver: { readonly atMs: number; wasInVain: boolean } | undefined;

  constructor(options: BrokerSessionsOptions) {
    this.#options = options;
    this.#liveness = new Liveness(options);
    this.#checkMs = Math.max(10, options.sessionTimeoutMs / 10);
    this.#checkedAtMs = options.clock.monotonicMs();
    this.#ticker = options.timers.every(this.#checkMs, () => this.#check());
    options.leadership.addListener(({ isLeader }) => {
      if (isLeader && !this.#wasLeader) this.#elected(options.clock.monotonicMs());
      this.#wasLeader = isLeader;
    });
  }

  [Symbol.dispose](): void {
    this.#ticker.cancel();
  }

  /** NOT_AVAILABLE while another process runs as this broker. */
  async register(command: RegisterBroker, signal: AbortSignal): Promise<BrokerEpoch> {
    this.#refuseTwin(command);
    const brokerEpoch = await this.#options.proposals.propose(command, signal);
    this.#heard({ brokerId: command.brokerId, brokerEpoch });
    return brokerEpoch;
  }

  /** BROKER_NOT_FOUND, STALE_BROKER_EPOCH: the broker must register again. */
  async heartbeat(beat: Heartbeat, signal: AbortSignal): Promise<HeartbeatAnswer> {
    const { view, leader, clock } = this.#options;
    const before = await leader.plan({ signal, validateOnly: false }, (image) => requireLife(image, beat));
    this.#heard(beat);
    this.#noteFailures(beat);
    // A dead disk fails every log at once: one after the other they would take longer than a heartbeat may.
    await inTurns(beat.failedPartitions, (failed) => this.#giveUp(beat, failed, signal));
    const caughtUp = beat.metadataVersion >= before.brokerEpoch;
    if (beat.wantShutDown) await this.#drain(before, signal);
    else if (before.state === 'fenced' && caughtUp) await this.#unfence(before, signal);

    this.#provenLogs.note(view(), beat, beat.logEnds, clock.monotonicMs());
    this.#options.onMoving(beat);
    // The other partitions have their turn at the next check: there may be very many, and heartbeats are.
    void this.#electProven(beat.logEnds);
    const broker = requireLife(view(), beat);
    const isFenced = broker.state === 'fenced';
    const isGoing = beat.wantShutDown && broker.state !== 'active';
    return {
      fenced: isFenced,
      caughtUp,
      // It looks at every partition of the broker: only for one that asks.
      mayShutDown: isGoing && (isFenced || hasNothingToDo(drainWork(view(), broker))),
      metadataVersion: view().version,
    };
  }

  /** An operator's wish: hand over what can be, or, with `cancel`, serve again. How many partitions the broker still leads. */
  async drain(target: { readonly brokerId: BrokerId; readonly cancel: boolean }, signal: AbortSignal): Promise<number> {
    const { view, leader, proposals } = this.#options;
    // Confirmed, since the answer may come without an entry in the log.
    const broker = requireBroker(await leader.confirmed(signal), target.brokerId);
    const { brokerId, brokerEpoch, state, drained } = broker;
    const life = { brokerId, brokerEpoch };
    if (!target.cancel) {
      // Whoever waits asks again and again: that is no reason to write to the log.
      const isTold = metadataLevel(view()) < 3 ? state !== 'active' : drained === true;
      if (isTold && drainWork(view(), broker).ready === 0) return ledBy(view(), brokerId);
      await proposals.propose({ kind: 'drain-broker', ...life, keep: true }, signal);
    } else if (state === 'draining' || drained === true) {
      await proposals.propose({ kind: 'unfence-broker', ...life, cancelDrain: true }, signal);
    }
    return ledBy(view(), brokerId);
  }

  /** Of brokers in their present lives. What a broker said stays true while it is fenced: nobody has repaired it. */
  failedReplicas(): readonly (FailedReplica & { readonly brokerId: BrokerId })[] {
    const view = this.#options.view();
    return [...this.#failures].flatMap(([brokerId, { brokerEpoch, replicas }]) =>
      view.broker(brokerId)?.brokerEpoch === brokerEpoch ? replicas.map((each) => ({ ...each, brokerId })) : [],
    );
  }

  /** The free bytes of the broker's disk, if its current incarnation last reported that the disk is full. */
  freeBytesIfFull({ brokerId, brokerEpoch }: BrokerLife): number | undefined {
    const reported = this.#fullDisks.get(brokerId);
    return reported?.brokerEpoch === brokerEpoch ? reported.freeBytes : undefined;
  }

  /** Whether the broker, in its present life, could do nothing with the lead of this partition. */
  hasFailed(brokerId: BrokerId, { topicId, partition }: Pick<FailedReplica, 'topicId' | 'partition'>): boolean {
    const told = this.#failures.get(brokerId);
    if (told === undefined || told.brokerEpoch !== this.#options.view().broker(brokerId)?.brokerEpoch) return false;
    return told.replicas.some(
      (each) => each.partition === partition && each.topicId === topicId && !each.needsNewEpoch,
    );
  }

  /**
   * Of two processes with copies of one data folder the second would end the first, and lead with a log that may lack its records.
   * One that has crashed is silent before it is there again, and one that has stopped in order says so.
   */
  #refuseTwin(command: RegisterBroker): void {
    const { view, clock, heartbeatMs } = this.#options;
    const before = view().broker(command.brokerId);
    if (before === undefined || before.incarnationId === command.incarnationId) return;
    if (before.diskId !== command.diskId || lostSince(before, command, metadataLevel(view())) === 'nothing') return;
    if (!this.#liveness.isHeard(before, 3 * heartbeatMs, clock.monotonicMs())) return;
    const where = before.endpoints.map(({ host, port }) => `${host}:${port}`).join(', ');
    throw new DomainError(
      'NOT_AVAILABLE',
      `broker ${before.brokerId} is already running at ${where} with the same ` +
        'data directory or a copy of it: stop one of the two',
      { retryAfterMs: heartbeatMs },
    );
  }

  #elected(nowMs: number): void {
    this.#liveness.restart(nowMs);
    this.#provenLogs.restart();
    this.#failures.clear();
    this.#fullDisks.clear();
    const last = this.#handingOver;
    if (last === undefined) return;
    if (nowMs - last.atMs < roundSessions * this.#options.sessionTimeoutMs) last.wasInVain = true;
    else this.#handingOver = undefined;
  }

  #heard(life: BrokerLife): void {
    this.#liveness.heard(life, this.#options.clock.monotonicMs());
    this.#handingOver = undefined;
  }

  #noteFailures({ brokerId, brokerEpoch, failedPartitions, fullDiskFreeBytes }: Heartbeat): void {
    if (fullDiskFreeBytes === undefined) this.#fullDisks.delete(brokerId);
    else this.#fullDisks.set(brokerId, { brokerEpoch, freeBytes: fullDiskFreeBytes });
    if (failedPartitions.length === 0) this.#failures.delete(brokerId);
    else this.#failures.set(brokerId, { brokerEpoch, replicas: failedPartitions });
  }

  async #unfence({ brokerId, brokerEpoch }: BrokerImage, signal: AbortSignal): Promise<void> {
    await this.#options.proposals.propose({ kind: 'unfence-broker', brokerId, brokerEpoch }, signal);
    this.#options.logger.info({ broker: brokerId, brokerEpoch }, 'broker unfenced');
  }

  /** Once, and again while something can still be handed over or left. */
  async #drain(broker: BrokerImage, signal: AbortSignal): Promise<void> {
    const { brokerId, brokerEpoch, state, stopping } = broker;
    const view = this.#options.view();
    const isTold = state === 'draining' && (stopping === true || metadataLevel(view) < 3);
    if (state === 'fenced' || (isTold && drainWork(view, broker).ready === 0)) return;
    await this.#options.proposals.propose({ kind: 'drain-broker', brokerId, brokerEpoch, stopping: true }, signal);
    if (!isTold) this.#options.logger.info({ broker: brokerId }, 'broker draining; transferring its leaderships');
  }

  /** The replica can do nothing for this partition any more: another one leads it, and it is not eligible. */
  async #giveUp(life: BrokerLife, failed: FailedReplica, signal: AbortSignal): Promise<void> {
    const command = planGivingUp(this.#options.view(), life, failed, this);
    if (command !== undefined) await this.#tryPropose(command, signal);
  }

  #check(): void {
    const { view, leadership, clock, sessionTimeoutMs } = this.#options;
    const nowMs = clock.monotonicMs();
    const pauseMs = nowMs - this.#checkedAtMs - this.#checkMs;
    this.#checkedAtMs = nowMs;
    if (!leadership.isReady) return;
    if (pauseMs > sessionTimeoutMs / 2) {
      // Heartbeats may lie unread in our own sockets.
      this.#liveness.restart(nowMs);
      return;
    }
    const brokers = view().brokers();
    const overdue = this.#liveness.overdue(brokers, nowMs);
    if (overdue.length > 0 && this.#liveness.isDeaf(brokers, nowMs) && this.#handsOver(nowMs)) return;
    for (const broker of overdue) if (!this.#fencing.has(broker.brokerId)) void this.#fence(broker);
    void this.#electProven();
  }

  /**
   * A leader that the brokers cannot reach would fence all of them, and no partition could be led until it is reached. So each of the
   * other controllers has its turn first. Where nobody hears them, the leadership comes back soon, and they are fenced.
   */
  #handsOver(nowMs: number): boolean {
    if (this.#handingOver === undefined) {
      const attempt = { atMs: nowMs, wasInVain: false };
      this.#handingOver = attempt;
      this.#options.logger.warn({}, 'no heartbeats from any broker; transferring controller leadership');
      void this.#options.handOver().then((isDone) => {
        attempt.wasInVain ||= !isDone;
      });
    }
    return !this.#handingOver.wasInVain;
  }

  /** Partitions that nobody leads get leaders among those who have told of their logs: all, or those of `ends`. */
  async #electProven(ends?: readonly LogEnd[]): Promise<void> {
    const { view, clock, sessionTimeoutMs, logger } = this.#options;
    if (this.#isElecting) return;
    const replicas = this.#provenLogs.due(view(), clock.monotonicMs(), sessionTimeoutMs, ends);
    if (replicas.length === 0) return;
    this.#isElecting = true;
    try {
      const isDone = await this.#tryPropose({ kind: 'elect-proven', replicas });
      if (isDone)
        logger.warn(
          { partitions: replicas.length },
          'elected leaders by their recovered logs after an unclean shutdown',
        );
    } finally {
      this.#isElecting = false;
    }
  }

  async #fence({ brokerId, brokerEpoch }: BrokerImage): Promise<void> {
    this.#fencing.add(brokerId);
    try {
      const isFenced = await this.#tryPropose({ kind: 'fence-broker', brokerId, brokerEpoch });
      if (isFenced)
        this.#options.logger.warn({ broker: brokerId, brokerEpoch }, 'broker fenced after missing its heartbeats');
    } finally {
      this.#fencing.delete(brokerId);
    }
  }

  /** Whether it was carried out. What is refused or lost is tried again at the next heartbeat or check. */
  async #tryPropose(command: MetadataCommand, signal?: AbortSignal): Promise<boolean> {
    try {
      await this.#options.proposals.propose(command, signal);
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#options.logger.info({ error, command: command.kind }, 'broker command failed');
      return false;
    }
  }
}

function ledBy(view: MetadataView, brokerId: BrokerId): number {
  return view.partitionsOfBroker(brokerId).filter(({ leaderId }) => leaderId === brokerId).length;
}

function hasNothingToDo({ ready, awaited }: DrainWork): boolean {
  return ready + awaited === 0;
}
