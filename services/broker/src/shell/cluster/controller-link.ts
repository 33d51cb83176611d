/**
 * The broker's session with the controllers: registration, heartbeats, ISR proposals and controlled shutdown. It only
 * reports the broker's identity and status; metadata arrives through the watch.
 *
 * States: starting -> registered (fenced until it has caught up) -> active -> draining -> gone. A broker serves nothing
 * until its metadata reaches the version of its registration. It does not fence itself when the controllers are
 * unreachable, because what it serves is safe without them (P12) and they tell it when it is fenced. If its
 * registration is superseded, another process is running with the same ID, and this one exits. Controllers of another
 * cluster or another history say nothing about this registration: the broker reports them and keeps serving.
 */

import {
  type BrokerHeartbeatResponse,
  ControllerBrokerService,
  type RegisterBrokerResponse,
} from '@fleetmq/gen/controller/cluster';
import { apiVersion, type EndpointImage, supportedFeatures } from '@fleetmq/metadata';
import type { ControllerCalls, MetadataWatch } from '@fleetmq/metadata/link';
import {
  type BrokerEpoch,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  SupervisedTask,
  type Timers,
  toSafeInteger,
  Waiters,
} from '@fleetmq/shared';
import { LongList } from '../../domain/long-list.ts';
import { assertOk } from '../assert-ok.ts';
import type { FailedLog } from '../partitions/partitions.ts';
import type { UnassignedLogs } from '../partitions/unassigned-logs.ts';
import type { MoveProgress } from '../replication/move-progress.ts';
import type { PeerProbes } from './peer-probes.ts';
import type { SpeedMeter } from './speed-meter.ts';

export interface ControllerLinkOptions {
  readonly localId: number;
  readonly incarnationId: string;
  readonly rackId: string;
  readonly diskId: string;
  /**
   * The epoch of the incarnation that shut down cleanly, or 0 if it is unknown. It is undefined if the last shutdown
   * was not clean.
   */
  readonly previousBrokerEpoch: BrokerEpoch | undefined;
  readonly calls: ControllerCalls;
  readonly watch: MetadataWatch;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The heartbeat interval, which the controllers' response can override. Default 500 ms. */
  readonly heartbeatMs: number;
  /** This broker's `limits.partitions`. */
  readonly partitionsMax?: number;
  readonly failures: () => readonly FailedLog[];
  /** Returns the log ends of the leaderless partitions that this broker could lead. */
  readonly logEnds: () => readonly LogEnd[];
  /** Returns the reassignment progress of the partitions that this broker leads. */
  readonly moves: () => readonly MoveProgress[];
  /** Returns a number only while the disk is too full for producers. */
  readonly freeBytesIfFull?: () => number | undefined;
  /** Returns why the whole broker cannot be counted on, if it cannot. */
  readonly impairment?: () => string | undefined;
  readonly isDeletionPaused?: () => boolean;
  readonly unassigned?: () => UnassignedLogs;
  readonly meter?: SpeedMeter;
  readonly peers?: PeerProbes;
  /** Called when the broker must stop because its registration has been superseded. */
  readonly onEnded: (error: DomainError) => void;
  readonly onStateChange: (state: LinkState) => void;
}

/** The end of a log that is open and intact. */
export interface LogEnd {
  readonly topicId: string;
  readonly partition: number;
  readonly lastEpoch: number;
  readonly endOffset: bigint;
}

/** The reason why a broker that is shutting down can stop waiting. */
export type DrainEnd = 'handed over' | 'timed out' | 'no controller is running' | 'registration ended';

export type LinkState = 'starting' | 'fenced' | 'active' | 'draining';

export class ControllerLink implements AsyncDisposable {
  readonly #options: ControllerLinkOptions;
  readonly #stopping = new AbortController();
  readonly #stateWaiters = new Waiters();
  #state: LinkState = 'starting';
  #brokerEpoch = 0 as BrokerEpoch;
  #registeredVersion = 0;
  #heartbeatMs: number;
  #wantsShutDown = false;
  #endDrain: ((end: DrainEnd) => void) | undefined;
  readonly #heartbeats: SupervisedTask;
  #missed = 0;
  #clusterId = '';
  #mismatch: string | undefined;
  readonly #unassigned = new LongList(namedMax);
  readonly #failures = new LongList(namedMax);
  readonly #logEnds = new LongList(namedMax);
  readonly #moves = new LongList(namedMax);

  constructor(options: ControllerLinkOptions) {
    this.#options = options;
    this.#heartbeatMs = options.heartbeatMs;
    const { clock, timers, logger } = options;
    const task = { name: 'sending heartbeats', clock, logger, signal: this.#stopping.signal };
    this.#heartbeats = new SupervisedTask(task, () => this.#beat());
    // If a full pause followed a lost heartbeat, the silence would last a whole session.
    const delayMs = (tookMs: number): number => this.#heartbeatMs - tookMs;
    this.#heartbeats.start({ timers, delayMs, firstDelayMs: Number.POSITIVE_INFINITY });
  }

  get state(): LinkState {
    return this.#state;
  }

  /** Describes the problem while the controllers belong to another cluster or lack this broker's metadata. */
  get mismatch(): string | undefined {
    return this.#mismatch;
  }

  /** 0 until the broker has registered. */
  get brokerEpoch(): BrokerEpoch {
    return this.#brokerEpoch;
  }

  /** The metadata version that includes the registration, or 0 until the broker has registered. */
  get registeredVersion(): number {
    return this.#registeredVersion;
  }

  /** Whether the metadata has reached the version of the registration. */
  get isCaughtUp(): boolean {
    return this.#brokerEpoch !== 0 && this.#options.watch.version >= this.#registeredVersion;
  }

  /**
   * Registers the broker with these endpoints and returns the cluster ID. It retries until the controllers have a
   * leader or the signal fires. WRONG_CLUSTER, DUPLICATE_REQUEST, UNSUPPORTED_VERSION and, for a server that has been
   * removed, INVALID_CONFIG abort the startup.
   */
  async register(clusterId: string, endpoints: readonly EndpointImage[], signal: AbortSignal): Promise<string> {
    const { localId, incarnationId, rackId, diskId, previousBrokerEpoch, calls, logger } = this.#options;
    const cleanShutdown = previousBrokerEpoch !== undefined;
    const request = {
      version: apiVersion,
      clusterId,
      brokerId: localId,
      incarnationId,
      rackId,
      endpoints: endpoints.map(({ listener, host, port, tls }) => ({ listener, host, port, tls })),
      diskId,
      cleanShutdown,
      previousBrokerEpoch: BigInt(previousBrokerEpoch ?? 0),
      features: Object.fromEntries(supportedFeatures),
    };
    const answer = await this.#untilAnswered(signal, () =>
      calls.unary(ControllerBrokerService.method.registerBroker, request, {
        signal,
        idempotent: true,
        timeoutMs: registerTimeoutMs,
      }),
    );
    this.#clusterId = answer.clusterId;
    this.#brokerEpoch = toSafeInteger<BrokerEpoch>(answer.brokerEpoch, 'broker epoch');
    this.#registeredVersion = toSafeInteger<number>(answer.metadataVersion, 'metadata version');
    const interval = answer.heartbeatInterval;
    if (interval !== undefined)
      this.#heartbeatMs = Math.max(50, Number(interval.seconds) * 1_000 + interval.nanos / 1e6);
    logger.info(
      { brokerEpoch: this.#brokerEpoch, metadataVersion: this.#registeredVersion, cleanShutdown },
      'registered with the controllers',
    );
    this.#setState('fenced');
    return answer.clusterId;
  }

  /** Resolves when the metadata has reached the version of the registration. */
  untilCaughtUp(signal: AbortSignal): Promise<void> {
    return this.#options.watch.waitForVersion(this.#registeredVersion, signal);
  }

  /** Resolves when the controllers have put this broker in service. */
  async untilInService(signal: AbortSignal): Promise<void> {
    if (!(await this.#stateWaiters.until(() => this.#state === 'active', { signal }))) throw signal.reason;
  }

  /** Starts sending heartbeats. */
  start(): void {
    this.#heartbeats.wake();
  }

  /** Sends a heartbeat early, because something has changed that the controllers should know. */
  beatSoon(): void {
    if (this.#state !== 'starting') this.#heartbeats.wake();
  }

  /**
   * Asks the controllers to transfer all leaderships, and waits for at most `deadlineMs`. A broker that is stopped
   * together with the controllers does not wait for them.
   */
  async drain(deadlineMs: number): Promise<DrainEnd> {
    if (this.#brokerEpoch === 0) return 'handed over';
    // Another process has taken over this broker's ID and its leaderships.
    if (this.#stopping.signal.aborted) return 'registration ended';
    this.#setState('draining');
    this.#wantsShutDown = true;
    const { timers, calls } = this.#options;
    const ended = Promise.withResolvers<DrainEnd>();
    const deadline = timers.after(deadlineMs, () => ended.resolve('timed out'));
    const looks = timers.every(lookMs, () => {
      if (calls.refusedMs() >= refusedMaxMs) ended.resolve('no controller is running');
    });
    this.#endDrain = ended.resolve;
    this.beatSoon();
    try {
      return await ended.promise;
    } finally {
      deadline.cancel();
      looks.cancel();
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new DomainError('SHUTTING_DOWN', 'the broker is shutting down'));
    await this.#heartbeats.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #beat(): Promise<void> {
    const { localId, calls, watch, failures, logEnds, moves, logger } = this.#options;
    const freeBytes = this.#options.freeBytesIfFull?.();
    const unassigned = this.#options.unassigned?.();
    // Only the metadata says who the peers are.
    const speed = this.isCaughtUp ? this.#options.meter?.read(this.#heartbeatMs) : undefined;
    const lostPeers = this.isCaughtUp ? this.#options.peers?.lost() : undefined;
    const unassignedLogs = this.#unassigned.part(unassigned?.list() ?? []);
    try {
      const answer = await calls.unary(
        ControllerBrokerService.method.heartbeatBroker,
        {
          version: apiVersion,
          brokerId: localId,
          brokerEpoch: BigInt(this.#brokerEpoch),
          metadataVersion: BigInt(watch.version),
          metadataStamp: BigInt(watch.stamp),
          deletionPaused: this.#options.isDeletionPaused?.() ?? false,
          impairment: this.#options.impairment?.() ?? '',
          clusterId: this.#clusterId,
          unassignedLogs,
          partitionsMax: this.#options.partitionsMax ?? 0,
          wantShutDown: this.#wantsShutDown,
          ...(speed && { speed }),
          lostPeers: lostPeers ?? [],
          ...(freeBytes === undefined ? {} : { fullDiskFreeBytes: BigInt(freeBytes) }),
          failedPartitions: this.#failures.part(failures()),
          moreFailedPartitions: this.#failures.hasMore,
          logEnds: this.#logEnds.part(logEnds()),
          moving: this.#moves.part(moves()).map((move) => ({
            ...move,
            copiedBytes: BigInt(move.copiedBytes),
            totalBytes: BigInt(move.totalBytes),
          })),
        },
        { signal: this.#stopping.signal, idempotent: true, timeoutMs: heartbeatTimeoutMs },
      );
      assertOk(answer);
      this.#missed = 0;
      if (this.#mismatch !== undefined) logger.info({}, 'the controllers accept heartbeats again');
      this.#mismatch = undefined;
      unassigned?.onChecked(unassignedLogs, answer.removedLogs);
      // Send the rest immediately, because the controllers wait only briefly before they choose among the logs that
      // they know of.
      if (this.#failures.hasMore || this.#logEnds.hasMore) this.#heartbeats.wake();
      this.#onHeartbeat(answer);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (this.#stopping.signal.aborted) return;
      if (error.code === 'STALE_BROKER_EPOCH' || error.code === 'BROKER_NOT_FOUND') this.#end(error);
      else if (error.code === 'WRONG_CLUSTER') this.#onMismatch(error);
      else if (this.#missed++ === 0) {
        logger.warn({ code: error.code, reason: error.message }, 'heartbeat failed: no controller leader reached');
      }
    }
  }

  #onMismatch({ code, message: reason }: DomainError): void {
    if (this.#mismatch !== reason) {
      const text = "the controllers do not have this broker's metadata; it keeps its data and serves what it knows";
      this.#options.logger.error({ code, reason }, text);
    }
    this.#mismatch = reason;
  }

  #onHeartbeat(answer: BrokerHeartbeatResponse): void {
    if (answer.mayShutDown) this.#endDrain?.('handed over');
    if (this.#state === 'draining') return;
    this.#setState(answer.fenced || !this.isCaughtUp ? 'fenced' : 'active');
  }

  #end(error: DomainError): void {
    this.#stopping.abort(error);
    this.#endDrain?.('registration ended');
    this.#options.onEnded(error);
  }

  #setState(state: LinkState): void {
    if (state === this.#state) return;
    this.#options.logger.info({ from: this.#state, to: state }, 'broker state changed');
    this.#state = state;
    this.#options.onStateChange(state);
    this.#stateWaiters.check();
  }

  async #untilAnswered(
    signal: AbortSignal,
    call: () => Promise<RegisterBrokerResponse>,
  ): Promise<RegisterBrokerResponse> {
    for (;;) {
      try {
        const answer = await call();
        assertOk(answer);
        return answer;
      } catch (error) {
        if (!isDomainError(error) || !error.retriable || signal.aborted) throw error;
        this.#options.logger.warn({ code: error.code, reason: error.message }, 'registration failed; will retry');
      }
    }
  }
}

const registerTimeoutMs = 10_000;
const heartbeatTimeoutMs = 2_000;
/** If every controller has refused connections for this long, the controllers have been stopped too. */
const refusedMaxMs = 500;
const lookMs = 100;
/** The maximum number of partitions in each list of one heartbeat. */
const namedMax = 1_000;
