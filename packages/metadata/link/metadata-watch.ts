/**
 * Follows the cluster metadata by applying one WatchMetadata stream, from any controller, to a MetadataImage. When the
 * stream ends, fails or goes silent, the watch resumes from its current version at the next controller.
 *
 * Invariants:
 * - The version never decreases, whichever controller responds.
 * - Listeners see each change once and in order. A snapshot reaches them as a diff against what they have.
 * - Events are applied only to the history that they belong to. Controllers check `stamp`, and refuse another's.
 * - A leader from an older term never replaces one from a newer term.
 * - A node in open mode never gets the metadata of a secured cluster, so it cannot begin to serve that cluster's data.
 *
 * A message without events advances the version, because a controller sends it only after every event up to that
 * version. The watch retries forever: without controllers, a broker or gateway keeps serving its copy, whose age is
 * `ageMs`.
 */

import { createClient, type Transport } from '@connectrpc/connect';
import { ControllerBrokerService, type WatchMetadataResponse } from '@fleetmq/gen/controller/cluster';
import {
  apiVersion,
  differenceOf,
  joinSnapshotParts,
  type MetadataEvent,
  MetadataImage,
  type MetadataSnapshotImage,
  requireLevel,
  securedDataError,
  securesData,
  servedLevel,
  supportedFeatures,
} from '@fleetmq/metadata';
import { eventFromProto, snapshotFromProto } from '@fleetmq/metadata/wire';
import {
  afterRunning,
  assert,
  type BackoffOptions,
  BusySet,
  backoffMs,
  type Clock,
  DomainError,
  type Finding,
  isDomainError,
  LimitExceeded,
  type Logger,
  type MetadataVersion,
  type Random,
  type Subject,
  SupervisedTask,
  silentLogger,
  type Timer,
  type Timers,
  toSafeInteger,
  Waiters,
} from '@fleetmq/shared';
import { authorityOf, type ControllerAddress, joinAddresses } from './addresses.ts';
import { errorOf } from './errors.ts';
import { lockImage, unlockImage } from './image-lock.ts';

export interface MetadataWatchOptions {
  /**
   * The bootstrap controllers, at least one, which are tried in turn. Once a controller has reported the full list,
   * they are tried after those in it.
   */
  readonly controllers: readonly ControllerAddress[];
  /** Returns the transport for an address. The caller keeps ownership of it. */
  readonly transportOf: (address: ControllerAddress) => Transport;
  /** This node's name in the controllers' logs, such as `broker-1` or `gateway`. */
  readonly watcher: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger?: Logger;
  /**
   * Returns the ID of the controller in this process while it has current metadata, and otherwise 0. The watch returns to that
   * one, which cannot freeze or be cut off without this node.
   */
  readonly localControllerId?: (() => number) | undefined;
  /**
   * Whether clients are served from the image. Every read of it except `version` then throws NOT_AVAILABLE until it is loaded
   * (P45), and it is not loaded below `servedLevel`. Default false.
   */
  readonly servesClients?: boolean;
  /**
   * The watch switches to the next controller after this long without a message. Controllers send one every 2 s.
   * Default 6 s.
   */
  readonly silenceMaxMs?: number;
  /** The delay between attempts. Default 50 ms to 1 s. */
  readonly backoff?: BackoffOptions;
  /** The most brokers, topics, partitions, reassignments and security entries in one snapshot. Default 5,000,000. */
  readonly snapshotItemsMax?: number;
  /** The maximum number of concurrent `waitForVersion` calls. Default 10,000. */
  readonly waitersMax?: number;
  /**
   * Called, perhaps repeatedly, when the cluster has been replaced: all of `controllers` belong to another cluster, and
   * that cluster has brokers. Controllers that have merely lost their disks have none, since our brokers cannot
   * register there.
   */
  readonly onOtherCluster?: ((error: DomainError) => void) | undefined;
  /** Whether the node runs in open mode. Default false. */
  readonly isOpen?: boolean;
  /** Called, perhaps repeatedly, when a node in open mode finds that the cluster is secured. The node must stop. */
  readonly onSecuredData?: ((error: DomainError) => void) | undefined;
}

/**
 * Called after the image has changed. Must not throw and must not wait. Events from a `snapshot` are inferred: a
 * removal among them means only that the controllers do not have the item, which they may have lost.
 */
export type MetadataListener = (
  events: readonly MetadataEvent[],
  version: MetadataVersion,
  source: 'log' | 'snapshot',
) => void;

/** Receives UNSUPPORTED_VERSION when this node is too old to follow the metadata, and undefined if it follows again. */
type SupportListener = (error: DomainError | undefined) => void;

/** No real quorum is this large, so any further controllers in a message are ignored. */
const controllersMax = 64;
/** Longer than the watch waits for a silent controller before it tries the next. */
const staleMs = 10_000;
/** The least time between two returns to the local controller, in case it keeps ending the watch. */
const returnPauseMs = 10_000;

export class MetadataWatch implements AsyncDisposable {
  readonly #options: MetadataWatchOptions;
  readonly #logger: Logger;
  readonly #image = new MetadataImage();
  readonly #listeners = new BusySet<MetadataListener>();
  readonly #waiters = new Waiters();
  /** Each round is one stream. */
  readonly #task: SupervisedTask;
  #attempt = 0;
  /** The value of `#asked` when each controller was last tried. */
  #askedAt = new Map<string, number>();
  #asked = 0;
  #minVersion = 0;
  #heardAtMs: number | undefined;
  #stamp = 0;
  #term = 0;
  #leaderId = 0;
  /** The last `#leaderId` other than 0. */
  #knownLeaderId = 0;
  readonly #leaderListeners: ((leaderId: number) => void)[] = [];
  #returnedAtMs = Number.NEGATIVE_INFINITY;
  #parts: MetadataSnapshotImage[] = [];
  /** The controllers that have reported WRONG_CLUSTER since the last message from our own cluster. */
  readonly #strangers = new Map<string, DomainError>();
  readonly #supportListeners = new Set<SupportListener>();
  #isUnsupported = false;
  /** The controllers that a controller last reported, followed by the configured ones. */
  #controllers: readonly ControllerAddress[];

  constructor(options: MetadataWatchOptions) {
    assert(options.controllers.length > 0, 'at least one controller address is required');
    this.#options = options;
    this.#controllers = options.controllers;
    this.#logger = options.logger ?? silentLogger;
    const task = { name: 'the metadata watch', clock: options.clock, logger: this.#logger };
    this.#task = new SupervisedTask(task, () => this.#followNext());
    if (options.servesClients === true) lockImage(this.#image);
  }

  /** Callers must only read the image, because the watch alone applies events. It is always the same object. */
  get image(): MetadataImage {
    return this.#image;
  }

  /** 0 until the first snapshot has arrived. */
  get version(): MetadataVersion {
    return this.#image.version;
  }

  /** Whether the first metadata has arrived. Only work that must also run before then needs to ask. */
  get isLoaded(): boolean {
    return this.version > 0;
  }

  get #clusterId(): string {
    return this.isLoaded ? this.#image.cluster.clusterId : '';
  }

  /** Identifies the change that produced `version`, or is 0 if no controller has reported it. */
  get stamp(): number {
    return this.#stamp;
  }

  /** The ID of the last known controller leader, or 0 if there is none. */
  get leaderId(): number {
    return this.#leaderId;
  }

  /** The controller addresses that were last reported, followed by the configured ones. Never empty. */
  get controllers(): readonly ControllerAddress[] {
    return this.#controllers;
  }

  /** Returns the time since the last message from a controller, or Infinity if there has been none. */
  ageMs(): number {
    return this.#heardAtMs === undefined
      ? Number.POSITIVE_INFINITY
      : Math.max(0, this.#options.clock.monotonicMs() - this.#heardAtMs);
  }

  /** What keeps this node from following the metadata. */
  findings(node: Subject): Finding[] {
    if (this.#isUnsupported)
      return [{ code: 'NODE_OUTDATED', message: `${node} is too old for the cluster's feature levels` }];
    const ageMs = this.ageMs();
    if (ageMs < staleMs) return [];
    const message = `${node} does not hear from any controller, so its metadata may be outdated`;
    return [{ code: 'METADATA_STALE', message, ageMs: Number.isFinite(ageMs) ? ageMs : undefined }];
  }

  /** Calls `listener` after each change. Returns a function that unsubscribes it. */
  onChange(listener: MetadataListener): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  /** Calls `listener` when one controller has replaced another as the leader. */
  onNewLeader(listener: (leaderId: number) => void): void {
    this.#leaderListeners.push(listener);
  }

  onSupportChange(listener: SupportListener): void {
    this.#supportListeners.add(listener);
  }

  /** Returns WRONG_CLUSTER if the controller at this address has reported it since our own cluster's last message. */
  foreignError(address: ControllerAddress): DomainError | undefined {
    return this.#strangers.get(authorityOf(address));
  }

  /**
   * Resolves when the image has at least this version. Rejects with the signal's reason, SHUTTING_DOWN or
   * LIMIT_EXCEEDED.
   */
  async waitForVersion(version: number, signal: AbortSignal): Promise<void> {
    const { waitersMax = 10_000 } = this.#options;
    const stopping = this.#task.signal;
    const isOver = (): boolean => this.version >= version || stopping.aborted;
    if (this.#waiters.size >= waitersMax && !isOver() && !signal.aborted) {
      throw new LimitExceeded(`too many calls are waiting for newer metadata (limit ${waitersMax})`);
    }
    await this.#waiters.until(isOver, { signal });
    if (this.version < version) throw stopping.reason ?? signal.reason;
  }

  /** Starts the watch. It must be called only once. It loads no metadata that is older than `minVersion`. */
  start(minVersion = 0): void {
    const { timers, random, backoff = { baseMs: 50, maxMs: 1_000 } } = this.#options;
    const delayMs = (): number => backoffMs(this.#attempt, backoff, random);
    this.#task.start({ timers, delayMs, firstDelayMs: Number.POSITIVE_INFINITY });
    this.#minVersion = minVersion;
    this.#task.tick();
  }

  /** Closes the stream and rejects all pending waits. */
  async stop(): Promise<void> {
    const stopped = this.#task.stop();
    this.#waiters.check();
    await stopped;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #followNext(): Promise<void> {
    const address = this.#choose();
    const hasAccepted = await this.#follow(address);
    this.#attempt = hasAccepted ? 1 : this.#attempt + 1;
    if (!hasAccepted) await this.#checkReplaced(address);
  }

  /** Returns the local controller if the watch may return to it now. */
  #localController(): ControllerAddress | undefined {
    const { localControllerId, clock } = this.#options;
    if (localControllerId === undefined || clock.monotonicMs() - this.#returnedAtMs < returnPauseMs) return undefined;
    return this.#controllers.find(({ controllerId }) => controllerId === localControllerId());
  }

  /**
   * Picks the local controller, or else the least recently tried one. An index would not work, because any message may reorder
   * the list.
   */
  #choose(): ControllerAddress {
    const askedAt = new Map(this.#controllers.map((each) => [each, this.#askedAt.get(authorityOf(each)) ?? 0]));
    const oldest = Math.min(...askedAt.values());
    const local = this.#localController();
    if (local !== undefined) this.#returnedAtMs = this.#options.clock.monotonicMs();
    const chosen = local ?? (this.#controllers.find((each) => askedAt.get(each) === oldest) as ControllerAddress);
    this.#askedAt = new Map([...askedAt].map(([each, at]) => [authorityOf(each), at]));
    this.#askedAt.set(authorityOf(chosen), ++this.#asked);
    return chosen;
  }

  /**
   * Follows one controller's stream until it ends, and returns whether any message was accepted. It throws only if our
   * own code has a bug.
   */
  async #follow(address: ControllerAddress): Promise<boolean> {
    const { transportOf, watcher, silenceMaxMs = 6_000 } = this.#options;
    const silence = new AbortController();
    const onSilence = (): void =>
      silence.abort(new DomainError('TIMEOUT', `no message received for ${silenceMaxMs} ms`));
    const signal = AbortSignal.any([this.#task.signal, silence.signal]);
    const features = Object.fromEntries(supportedFeatures);
    const clusterId = this.#clusterId;
    const from = { fromVersion: BigInt(this.version), fromStamp: BigInt(this.#stamp) };
    const request = { version: apiVersion, ...from, watcher, features, clusterId };
    const client = createClient(ControllerBrokerService, transportOf(address));
    const messages = client.watchMetadata(request, { signal })[Symbol.asyncIterator]();
    this.#parts = [];
    let timer: Timer = afterRunning(this.#options, silenceMaxMs, onSilence);
    let heard = false;
    for (;;) {
      const message = await this.#nextMessage(messages, address);
      timer.cancel();
      if (message === undefined || !this.#accept(message, address)) break;
      heard = true;
      const local = message.snapshotPart ? undefined : this.#localController();
      if (local !== undefined && authorityOf(local) !== authorityOf(address)) break;
      timer = afterRunning(this.#options, silenceMaxMs, onSilence);
    }
    // A transport may keep an abandoned stream open until the server ends it. Only the signal reliably closes it.
    silence.abort();
    return heard;
  }

  async #nextMessage(
    messages: AsyncIterator<WatchMetadataResponse>,
    address: ControllerAddress,
  ): Promise<WatchMetadataResponse | undefined> {
    try {
      const next = await messages.next();
      return next.done === true ? undefined : next.value;
    } catch (thrown) {
      if (!this.#task.isStopped) this.#warn(errorOf(thrown), address);
      return undefined;
    }
  }

  /** Returns false if the stream must be abandoned. */
  #accept(message: WatchMetadataResponse, address: ControllerAddress): boolean {
    if (this.#task.isStopped) return false;
    try {
      this.#receive(message);
      return true;
    } catch (thrown) {
      if (!isDomainError(thrown)) throw thrown;
      this.#warn(thrown, address);
      return false;
    }
  }

  #warn(error: DomainError, address: ControllerAddress): void {
    const fields = { controller: authorityOf(address), code: error.code, reason: error.message, version: this.version };
    this.#logger.warn(fields, 'the metadata watch lost its controller');
    if (error.code === 'WRONG_CLUSTER') this.#strangers.set(authorityOf(address), error);
    if (error.code === 'UNSUPPORTED_VERSION') this.#setUnsupported(error);
  }

  #setUnsupported(error: DomainError | undefined): void {
    if (this.#isUnsupported === (error !== undefined)) return;
    this.#isUnsupported = error !== undefined;
    for (const listener of this.#supportListeners) listener(error);
  }

  async #checkReplaced(address: ControllerAddress): Promise<void> {
    const { controllers, onOtherCluster } = this.#options;
    const error = this.foreignError(address);
    if (onOtherCluster === undefined || error === undefined) return;
    const areAllForeign = controllers.every((each) => this.foreignError(each) !== undefined);
    if (areAllForeign && (await this.#isOtherClusterWithBrokers(address))) onOtherCluster(error);
  }

  /**
   * Reads the first part of a snapshot, which holds the cluster ID and the brokers. The ID matters because our own
   * controllers may have returned since the error. False if the controller does not respond.
   */
  async #isOtherClusterWithBrokers(address: ControllerAddress): Promise<boolean> {
    const { timers, transportOf, watcher, silenceMaxMs = 6_000 } = this.#options;
    const done = new AbortController();
    const timer = timers.after(silenceMaxMs, () => done.abort());
    const signal = AbortSignal.any([this.#task.signal, done.signal]);
    const request = { version: apiVersion, watcher, features: Object.fromEntries(supportedFeatures) };
    try {
      const messages = createClient(ControllerBrokerService, transportOf(address)).watchMetadata(request, { signal });
      const first = await messages[Symbol.asyncIterator]().next();
      if (first.done === true || first.value.snapshot === undefined) return false;
      const { cluster, brokers } = snapshotFromProto(first.value.snapshot);
      return cluster.clusterId !== this.#clusterId && brokers.length > 0;
    } catch (thrown) {
      this.#logger.debug(
        { controller: authorityOf(address), code: errorOf(thrown).code },
        'could not list its brokers',
      );
      return false;
    } finally {
      timer.cancel();
      done.abort();
    }
  }

  #receive(message: WatchMetadataResponse): void {
    const version = toSafeInteger<MetadataVersion>(message.version, 'metadata version');
    const term = toSafeInteger<number>(message.term, 'term');
    const stamp = toSafeInteger<number>(message.versionStamp, 'version stamp');
    if (message.snapshot !== undefined) {
      this.#receiveSnapshot(snapshotFromProto(message.snapshot), stamp, message.snapshotPart);
    } else if (this.#parts.length > 0) {
      throw new DomainError('INVALID_REQUEST', 'the controller sent an incomplete snapshot');
    } else if (version > this.version) {
      this.#apply(version, stamp, message.events.map(eventFromProto), 'log');
    } else if (version === this.version && stamp !== 0) {
      this.#stamp = stamp;
    }
    // A controller that has not loaded its own metadata sends only the addresses of the others.
    if (version > 0 || message.snapshot !== undefined) this.#heardAtMs = this.#options.clock.monotonicMs();
    this.#strangers.clear();
    if (message.events.length > 0 || message.snapshot !== undefined) this.#setUnsupported(undefined);
    if (term < this.#term) return;
    this.#term = term;
    this.#leaderId = message.leaderId;
    this.#receiveControllers(message.controllers);
    this.#announceLeader(message.leaderId);
  }

  #announceLeader(leaderId: number): void {
    const previousId = this.#knownLeaderId;
    if (leaderId === 0 || leaderId === previousId) return;
    this.#knownLeaderId = leaderId;
    if (previousId !== 0) for (const listener of this.#leaderListeners) listener(leaderId);
  }

  /** A controller leaves an address empty if it does not know it. */
  #receiveControllers(controllers: WatchMetadataResponse['controllers']): void {
    const named = controllers.filter(({ host, port }) => host !== '' && port > 0).slice(0, controllersMax);
    if (named.length === 0) return;
    const addresses = named.map(({ controllerId, host, port }) => ({ controllerId, host, port }));
    this.#controllers = joinAddresses(addresses, this.#options.controllers);
  }

  #receiveSnapshot(part: MetadataSnapshotImage, stamp: number, hasMore: boolean): void {
    const { snapshotItemsMax = 5_000_000 } = this.#options;
    if (part.version < this.#minVersion) {
      const text = `the controller is at version ${part.version} and has not reached ${this.#minVersion}`;
      throw new DomainError('NOT_AVAILABLE', text);
    }
    this.#parts.push(part);
    let items = 0;
    for (const { brokers, topics, partitions, reassignments, security = [] } of this.#parts) {
      items += brokers.length + topics.length + partitions.length + reassignments.length + security.length;
    }
    if (items > snapshotItemsMax) {
      throw new DomainError('LIMIT_EXCEEDED', `the metadata has more than ${snapshotItemsMax} items`);
    }
    if (hasMore) return;
    const snapshot = joinSnapshotParts(this.#parts);
    this.#parts = [];
    const clusterId = this.#clusterId;
    if (clusterId !== '' && snapshot.cluster.clusterId !== clusterId) {
      throw new DomainError(
        'WRONG_CLUSTER',
        `the controller belongs to cluster ${snapshot.cluster.clusterId}, expected ${clusterId}`,
      );
    }
    // At our own version, it differs only if it is from another history.
    if (snapshot.version < this.version || snapshot.version === 0) return;
    if (this.#options.servesClients === true)
      requireLevel(snapshot.cluster.features, { ...servedLevel, what: this.#options.watcher });
    const before = this.isLoaded ? this.#image : new MetadataImage();
    this.#apply(snapshot.version, stamp, differenceOf(before.snapshot(), snapshot), 'snapshot');
  }

  #apply(version: MetadataVersion, stamp: number, events: readonly MetadataEvent[], source: 'log' | 'snapshot'): void {
    if (this.#options.isOpen === true && events.some(securesData)) {
      const error = securedDataError();
      this.#options.onSecuredData?.(error);
      throw error;
    }
    if (!this.isLoaded) unlockImage(this.#image);
    this.#image.apply(version, events);
    this.#stamp = stamp;
    if (events.length > 0) for (const listener of this.#listeners) listener(events, version, source);
    this.#waiters.check();
  }
}
