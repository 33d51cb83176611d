/**
 * Manages broker sessions on the leader: registration, heartbeats, and fencing when a session expires.
 *
 * Heartbeats are not written to the log; only their consequences are (fence, unfence, drain and leadership transfer).
 * Sessions use running time, so a pause of this process does not count as silence. After an election, every broker gets a full
 * session timeout.
 * `domain/liveness.ts` decides which sessions have expired, and `domain/apply/apply-brokers.ts` applies the result.
 */

import type { BrokerImage } from '@fleetmq/metadata';
import {
  type BrokerEpoch,
  type BrokerId,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  mapConcurrently,
  peerClock,
  type Timer,
  type Timers,
} from '@fleetmq/shared';
import { type DrainWork, drainWork, requireBroker, requireLife } from '../../domain/apply/apply-brokers.ts';
import { reportLastsMs } from '../../domain/broker-links.ts';
import type { BrokerLife, ElectLeader, MetadataCommand, RegisterBroker } from '../../domain/commands.ts';
import { FailureReport } from '../../domain/failure-report.ts';
import { planGivingUp } from '../../domain/give-up.ts';
import type { FailedReplica, Heartbeat, HeartbeatAnswer } from '../../domain/heartbeat.ts';
import { Liveness } from '../../domain/liveness.ts';
import { lostSince } from '../../domain/lost-logs.ts';
import { type LogEnd, ProvenLogs } from '../../domain/proven-logs.ts';
import type { BrokerEvidence } from '../../domain/servers/loss-risk.ts';
import { type MetadataView, metadataLevel } from '../../domain/view.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import { commandsPerTaskMax, type Proposals } from '../raft/propose.ts';
import { BrokerVersions } from './broker-versions.ts';
import type { LeaderView } from './leader-view.ts';
import { SlowBrokers } from './slow-brokers.ts';
import { UnfitLeaders } from './unfit-leaders.ts';

export interface BrokerSessionsOptions {
  readonly view: () => MetadataView;
  readonly leader: LeaderView;
  readonly leadership: LeadershipState;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** A broker that sends no heartbeat for this long is fenced. Default 3 s. */
  readonly sessionTimeoutMs: number;
  /** The heartbeat interval that brokers are told to use. */
  readonly heartbeatMs: number;
  /** See `broker.slow-ms`. */
  readonly slowMs: number;
  /** Whether a broker gets its partitions back once its disk has space again. */
  readonly returnsLeaders: boolean;
  /** The session of a broker that is known to be running does not expire. */
  readonly isRunning?: ((brokerId: BrokerId) => boolean) | undefined;
  /** See `LivenessOptions`. */
  readonly processSilenceMs?: ((brokerId: BrokerId) => number) | undefined;
  /** Receives a broker's reassignment progress for the partitions that it leads. Must not throw. */
  readonly onMoving: (beat: Heartbeat) => void;
  /** Transfers controller leadership, and resolves with whether another controller took over. */
  readonly handOver: () => Promise<boolean>;
}

/**
 * If a leader that hears no brokers is reelected within this many session timeouts, every other controller is assumed
 * to have had its turn.
 */
const roundSessions = 10;

export class BrokerSessions implements Disposable {
  readonly versions: BrokerVersions;
  readonly slow: SlowBrokers;
  readonly #options: BrokerSessionsOptions;
  /** What a heartbeat has reported grows old during a pause too. */
  readonly #realClock: Clock;
  readonly #reportedAtMs = new Map<BrokerId, number>();
  readonly #liveness: Liveness;
  readonly #provenLogs = new ProvenLogs((partition, brokerId) => this.#unfit.couldCommit(partition, brokerId));
  readonly #failures = new Map<BrokerId, FailureReport>();
  readonly #unfit: UnfitLeaders;
  /** The incarnations whose last heartbeat said that retention and compaction are paused. */
  readonly #deletionPaused = new Map<BrokerId, BrokerEpoch>();
  #isElecting = false;
  /** Brokers whose fence command is in flight. */
  readonly #fencing = new Set<BrokerId>();
  readonly #ticker: Timer;
  readonly #suspicionTimers = new Map<BrokerId, Timer>();
  #wasLeader = false;
  /** The leadership transfer attempted because no broker was heard. There is only one until a broker is heard. */
  #handingOver: { readonly atMs: number; wasInVain: boolean } | undefined;

  constructor(options: BrokerSessionsOptions) {
    this.#options = { ...options, clock: peerClock(options.clock) };
    this.#realClock = options.clock;
    this.versions = new BrokerVersions(options.view, options.timers);
    this.#liveness = new Liveness(options);
    this.slow = new SlowBrokers(options);
    const tryPropose = (command: MetadataCommand): Promise<boolean> => this.#tryPropose(command);
    // A broker that has not reported to this leader may be full too.
    const canServe = (election: ElectLeader): boolean => this.#isHeard(election.targetId) && this.#isSound(election);
    this.#unfit = new UnfitLeaders({ ...options, logs: this, canServe, tryPropose });
    this.#ticker = options.timers.every(Math.max(10, options.sessionTimeoutMs / 10), () => this.#check());
    options.leadership.addListener(({ isLeader }) => {
      if (isLeader && !this.#wasLeader) this.#elected(this.#options.clock.monotonicMs());
      this.#wasLeader = isLeader;
    });
  }

  [Symbol.dispose](): void {
    this.#ticker.cancel();
    for (const timer of this.#suspicionTimers.values()) timer.cancel();
  }

  /** Throws NOT_AVAILABLE while another process is running as this broker. */
  async register(command: RegisterBroker, signal: AbortSignal): Promise<BrokerEpoch> {
    this.#refuseTwin(command);
    const brokerEpoch = await this.#options.proposals.propose(command, signal);
    this.#heard({ brokerId: command.brokerId, brokerEpoch });
    return brokerEpoch;
  }

  /** Throws BROKER_NOT_FOUND or STALE_BROKER_EPOCH if the broker must register again. */
  async heartbeat(beat: Heartbeat, signal: AbortSignal): Promise<HeartbeatAnswer> {
    const { view, leader, clock } = this.#options;
    const before = await leader.plan({ signal, validateOnly: false }, (image) => requireLife(image, beat));
    this.#heard(beat);
    this.versions.note(beat.brokerId, beat.metadataVersion);
    this.#noteFailures(beat);
    this.#noteLostPeers(beat);
    void this.slow.onHeartbeat(before, beat);
    void this.#unfit.onHeartbeat(beat);
    // A dead disk fails every log at once. Handling them sequentially would exceed the heartbeat's deadline.
    await mapConcurrently(beat.failedPartitions, commandsPerTaskMax, (failed) => this.#giveUp(beat, failed, signal));
    const caughtUp = beat.metadataVersion >= before.brokerEpoch;
    if (beat.wantShutDown) await this.#drain(before, signal);
    else if (before.state === 'fenced' && caughtUp) await this.#unfence(before, signal);

    this.#provenLogs.note(view(), beat, beat.logEnds, clock.monotonicMs());
    this.#options.onMoving(beat);
    // The other partitions wait for the next check, because there may be many and heartbeats are frequent.
    void this.#electProven(beat.logEnds);
    const broker = requireLife(view(), beat);
    const isFenced = broker.state === 'fenced';
    const isGoing = beat.wantShutDown && broker.state !== 'active';
    return {
      fenced: isFenced,
      caughtUp,
      // This scans all of the broker's partitions, so it runs only for a broker that wants to shut down.
      mayShutDown: isGoing && (isFenced || hasNothingToDo(drainWork(view(), broker))),
      metadataVersion: view().version,
    };
  }

  /**
   * Drains a broker at an operator's request, transferring all the leadership that can move. With `cancel`, returns the
   * broker to service. Resolves with the number of partitions that the broker still leads.
   */
  async drain(target: { readonly brokerId: BrokerId; readonly cancel: boolean }, signal: AbortSignal): Promise<number> {
    const { view, leader, proposals } = this.#options;
    // The read must be confirmed, because this call may return without writing to the log.
    const broker = requireBroker(await leader.confirmed(signal), target.brokerId);
    const { brokerId, brokerEpoch, state, drained } = broker;
    const life = { brokerId, brokerEpoch };
    if (!target.cancel) {
      // Callers poll until the drain is done, and a poll that changes nothing must not write to the log.
      if (drained === true && drainWork(view(), broker).ready === 0) return ledBy(view(), brokerId);
      await proposals.propose({ kind: 'drain-broker', ...life, keep: true }, signal);
    } else if (state === 'draining' || drained === true) {
      await proposals.propose({ kind: 'unfence-broker', ...life, cancelDrain: true }, signal);
    }
    return ledBy(view(), brokerId);
  }

  /**
   * Returns the failures that the brokers' current incarnations reported. A report remains valid while its broker is
   * fenced, because fencing repairs nothing.
   */
  failedReplicas(): readonly (FailedReplica & { readonly brokerId: BrokerId })[] {
    const view = this.#options.view();
    return [...this.#failures].flatMap(([brokerId, report]) =>
      view.broker(brokerId)?.brokerEpoch === report.brokerEpoch
        ? report.list().map((each) => ({ ...each, brokerId }))
        : [],
    );
  }

  /** The free bytes of the broker's disk, if its current incarnation last reported that the disk is full. */
  freeBytesIfFull(life: BrokerLife): number | undefined {
    return this.#unfit.disks.freeBytesIfFull(life);
  }

  /** Whether an election that nobody has asked for may choose this target. */
  mayLead(election: ElectLeader): boolean {
    return this.#isSound(election) && this.#unfit.keepsIsr(election);
  }

  #isSound(election: ElectLeader): boolean {
    const { targetId } = election;
    return !this.hasFailed(targetId, election) && !this.#isFull(targetId) && this.#impairmentOf(targetId) === undefined;
  }

  evidence(): BrokerEvidence {
    return {
      isHeard: (brokerId) => this.#isHeard(brokerId),
      isFull: (brokerId) => this.#isFull(brokerId),
      impairmentOf: (brokerId) => this.#impairmentOf(brokerId),
      isCut: (ends) => this.#unfit.isCut(ends),
      hasFailed: (brokerId, partition) => this.hasFailed(brokerId, partition),
    };
  }

  /** Whether its last heartbeat is recent enough for `BrokerLinks` to have the lost peers in it. */
  #isHeard(brokerId: BrokerId): boolean {
    const { view, clock, sessionTimeoutMs } = this.#options;
    const broker = view().broker(brokerId);
    const withinMs = reportLastsMs(sessionTimeoutMs);
    const ageMs = this.#realClock.monotonicMs() - (this.#reportedAtMs.get(brokerId) ?? Number.NEGATIVE_INFINITY);
    return broker !== undefined && ageMs < withinMs && this.#liveness.isHeard(broker, withinMs, clock.monotonicMs());
  }

  #isFull(brokerId: BrokerId): boolean {
    const broker = this.#options.view().broker(brokerId);
    return broker !== undefined && this.freeBytesIfFull(broker) !== undefined;
  }

  #impairmentOf(brokerId: BrokerId): string | undefined {
    const broker = this.#options.view().broker(brokerId);
    return broker && this.#unfit.disks.impairmentOf(broker);
  }

  /** The brokers that last reported that retention and compaction are paused, sorted by ID. */
  deletionPaused(): BrokerId[] {
    const isPaused = ({ brokerId, brokerEpoch }: BrokerLife) => this.#deletionPaused.get(brokerId) === brokerEpoch;
    return this.#options
      .view()
      .brokers()
      .filter(isPaused)
      .map(({ brokerId }) => brokerId);
  }

  /** Whether the broker's current incarnation has a failed log that prevents it from leading this partition. */
  hasFailed(brokerId: BrokerId, { topicId, partition }: Pick<FailedReplica, 'topicId' | 'partition'>): boolean {
    const told = this.#failures.get(brokerId);
    if (told === undefined || told.brokerEpoch !== this.#options.view().broker(brokerId)?.brokerEpoch) return false;
    return told.find({ topicId, partition })?.needsNewEpoch === false;
  }

  /**
   * Rejects a second process that runs with a copy of the same data directory. It would displace the first, and could
   * lead with a log that lacks the first one's records. A real restart passes: a crashed broker is silent before it
   * returns, and one that shut down cleanly reports that.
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
    this.#reportedAtMs.clear();
    this.#failures.clear();
    this.#unfit.disks.restart();
    this.#deletionPaused.clear();
    const last = this.#handingOver;
    if (last === undefined) return;
    if (nowMs - last.atMs < roundSessions * this.#options.sessionTimeoutMs) last.wasInVain = true;
    else this.#handingOver = undefined;
  }

  #heard(life: BrokerLife): void {
    this.#liveness.heard(life, this.#options.clock.monotonicMs());
    this.#reportedAtMs.set(life.brokerId, this.#realClock.monotonicMs());
    this.#handingOver = undefined;
  }

  #noteLostPeers({ lostPeers = [] }: Heartbeat): void {
    const { view, clock, timers } = this.#options;
    for (const peer of lostPeers) {
      const broker = view().broker(peer.brokerId);
      if (broker?.brokerEpoch !== peer.brokerEpoch || broker.state === 'fenced') continue;
      const delayMs = this.#liveness.suspect(peer, clock.monotonicMs());
      if (delayMs === undefined) continue;
      this.#suspicionTimers.get(peer.brokerId)?.cancel();
      // A timer can fire a millisecond early.
      const timer = timers.after(delayMs + 2, () => {
        this.#suspicionTimers.delete(peer.brokerId);
        this.#check();
      });
      this.#suspicionTimers.set(peer.brokerId, timer);
    }
  }

  #noteFailures(beat: Heartbeat): void {
    const { brokerId, brokerEpoch, deletionPaused } = beat;
    if (deletionPaused === true) this.#deletionPaused.set(brokerId, brokerEpoch);
    else this.#deletionPaused.delete(brokerId);
    if (this.#failures.get(brokerId)?.brokerEpoch !== brokerEpoch)
      this.#failures.set(brokerId, new FailureReport(brokerEpoch));
    this.#failures.get(brokerId)?.add(beat);
  }

  async #unfence({ brokerId, brokerEpoch }: BrokerImage, signal: AbortSignal): Promise<void> {
    await this.#options.proposals.propose({ kind: 'unfence-broker', brokerId, brokerEpoch }, signal);
    this.#options.logger.info({ broker: brokerId, brokerEpoch }, 'broker unfenced');
  }

  /** Proposes the drain once, and again whenever the broker can transfer more leadership or leave another ISR. */
  async #drain(broker: BrokerImage, signal: AbortSignal): Promise<void> {
    const { brokerId, brokerEpoch, state, stopping } = broker;
    const view = this.#options.view();
    const isTold = state === 'draining' && stopping === true;
    if (state === 'fenced' || (isTold && drainWork(view, broker).ready === 0)) return;
    await this.#options.proposals.propose({ kind: 'drain-broker', brokerId, brokerEpoch, stopping: true }, signal);
    if (!isTold) this.#options.logger.info({ broker: brokerId }, 'broker draining; transferring its leaderships');
  }

  /** Moves leadership off a failed replica and removes its eligibility. */
  async #giveUp(life: BrokerLife, failed: FailedReplica, signal: AbortSignal): Promise<void> {
    const command = planGivingUp(this.#options.view(), life, failed, this);
    if (command !== undefined) await this.#tryPropose(command, signal);
  }

  #check(): void {
    const { view, leadership, clock, isRunning } = this.#options;
    if (!leadership.isReady) return;
    const nowMs = clock.monotonicMs();
    const brokers = view().brokers();
    const overdue = this.#liveness.overdue(brokers, nowMs).filter(({ brokerId }) => !isRunning?.(brokerId));
    if (overdue.length > 0 && this.#liveness.isDeaf(brokers, nowMs) && this.#handsOver(nowMs)) return;
    for (const broker of overdue) if (!this.#fencing.has(broker.brokerId)) void this.#fence(broker);
    void this.#electProven();
  }

  /**
   * Returns whether fencing should wait for a leadership transfer. A leader that the brokers cannot reach would fence
   * all of them, leaving every partition leaderless, so each of the other controllers gets a turn first. If none of
   * them hears the brokers either, leadership soon returns here and the brokers are fenced.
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

  /**
   * Elects leaders for leaderless partitions from the replicas that have reported their log ends. If `ends` is given,
   * only its partitions are considered.
   */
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
    const silenceMs = Math.round(
      this.#liveness.silenceMs({ brokerId, brokerEpoch }, this.#options.clock.monotonicMs()),
    );
    try {
      const isFenced = await this.#tryPropose({ kind: 'fence-broker', brokerId, brokerEpoch });
      if (isFenced)
        this.#options.logger.warn(
          { broker: brokerId, brokerEpoch, silenceMs },
          'broker fenced after missing its heartbeats',
        );
    } finally {
      this.#fencing.delete(brokerId);
    }
  }

  /** Returns whether the command was applied. A rejected or lost one is retried at the next heartbeat or check. */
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
