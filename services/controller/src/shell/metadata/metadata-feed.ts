/**
 * WatchMetadata: streams every metadata change from any controller to any number of brokers and gateways.
 *
 * Recent changes are kept in one bounded history, and each watcher is only a cursor into it, so a slow watcher costs
 * nothing and delays no other. A watcher that starts before the history gets a snapshot, in parts. One that falls out
 * of the history while streaming is disconnected with an error and reconnects.
 *
 * Invariants: a watcher sees every change exactly once and in order. Its version never decreases: a node that lags the
 * watcher waits to catch up, and fails the watch if it does not. A node that knows no leader may be partitioned, so it
 * sends nothing and eventually ends the watch. Nor does a node send metadata before it has loaded it (P45).
 *
 * Controllers that were restored from a backup reuse versions, and even terms, for other changes. Each version therefore
 * has a stamp, the timestamp of its log entry, and a watcher with another stamp gets no events. A Raft snapshot stores no
 * stamp, so a watcher that cannot be checked gets a snapshot, which is correct whatever it had before.
 */

import { type MetadataEvent, schemaBytesOf } from '@fleetmq/metadata';
import { encodeEvents, type SnapshotPages } from '@fleetmq/metadata/wire';
import {
  assert,
  DomainError,
  LimitExceeded,
  type Logger,
  type MetadataVersion,
  nextSlice,
  type Timers,
  Waiters,
} from '@fleetmq/shared';
import { differentHistory, olderMetadata } from '../../domain/history-mismatch.ts';
import type { PeerAddress } from '../../domain/peers.ts';
import type { MetadataView } from '../../domain/view.ts';
import { memberToProto } from '../../wire/membership.ts';
import { eventsField, type WatchMessage } from '../../wire/watch.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import type { LoadedMetadata } from './loaded-metadata.ts';

export interface MetadataFeedOptions {
  readonly view: () => MetadataView;
  /** The encoded pages of the same image as `view`. */
  readonly pages: () => SnapshotPages;
  /** By default, `view` is loaded from the start. */
  readonly loaded?: Pick<LoadedMetadata, 'isLoaded' | 'onLoaded'>;
  readonly leadership: LeadershipState;
  /** Resolves once a quorum has confirmed that the leader's `view` is current. */
  readonly confirm: (signal: AbortSignal) => Promise<unknown>;
  /** The controller addresses that this node knows. */
  readonly controllers: () => readonly PeerAddress[];
  /**
   * False if this controller was removed or is waiting to be added. It will not hear from a leader then, so a watcher
   * that already has metadata must not wait for one.
   */
  readonly isMember: () => boolean;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The number of events kept for watchers. Default 100,000. */
  readonly historyEventsMax: number;
  /** The approximate size of one snapshot part. Default 256 KiB. */
  readonly partBytesMax: number;
  /** The limit on events per response, except that one command's events are never split. Default 1,000. */
  readonly answerEventsMax: number;
  /** An idle watch gets a heartbeat at this interval. Default 2 s. */
  readonly heartbeatMs: number;
  /** A watch ends if this node lags the watcher, or knows no leader, for this long. Default 5 s. */
  readonly patienceMs: number;
  /** The limit on open watches. Default 1,000. */
  readonly watchersMax: number;
}

interface WatchRequest {
  readonly fromVersion: number;
  /** 0 if the watcher does not know it. */
  readonly fromStamp: number;
  readonly watcher: string;
}

interface Change {
  readonly version: MetadataVersion;
  readonly stamp: number;
  readonly eventCount: number;
  /** Encoded when the first watcher needs them. */
  events: readonly MetadataEvent[] | Uint8Array;
}

/** A snapshot is encoded in slices of this many topics and partitions. */
const sliceItems = 2_000;

/** The limits on the history and on a response count events, so one that carries schemas counts as many. */
function weightOf(event: MetadataEvent): number {
  return event.kind === 'topic-changed' ? 1 + Math.floor(schemaBytesOf(event.topic) / 256) : 1;
}

export class MetadataFeed {
  readonly #options: MetadataFeedOptions;
  /** Sorted by version. The first `#dropped` entries have been evicted. */
  #history: Change[] = [];
  #dropped = 0;
  #eventCount = 0;
  /** The history holds every change after this version. */
  #floor: MetadataVersion;
  #floorStamp = 0;
  readonly #waiters = new Waiters();
  #watchers = 0;
  /** Incremented on each change to the controller membership. */
  #memberChanges = 0;

  constructor(options: MetadataFeedOptions) {
    this.#options = options;
    this.#floor = options.view().version;
    options.leadership.addListener(() => this.#waiters.check());
    options.loaded?.onLoaded(() => this.#waiters.check());
  }

  get watchers(): number {
    return this.#watchers;
  }

  /** Records events that the state machine has applied. */
  add(events: readonly MetadataEvent[], version: MetadataVersion, stamp: number): void {
    const eventCount = events.reduce((sum, event) => sum + weightOf(event), 0);
    this.#history.push({ version, stamp, eventCount, events });
    this.#eventCount += eventCount;
    while (this.#eventCount > this.#options.historyEventsMax && this.#dropped < this.#history.length) {
      const oldest = this.#history[this.#dropped++] as Change;
      this.#eventCount -= oldest.eventCount;
      this.#floor = oldest.version;
      this.#floorStamp = oldest.stamp;
    }
    if (this.#dropped > 1_000 && this.#dropped > this.#history.length / 2) {
      this.#history = this.#history.slice(this.#dropped);
      this.#dropped = 0;
    }
    this.#waiters.check();
  }

  /** Call this when the set of controllers or their addresses change. */
  membersChanged(): void {
    this.#memberChanges++;
    this.#waiters.check();
  }

  /** Clears the history after the image was replaced, because the changes that led to the new image are unknown. */
  reset(): void {
    this.#history = [];
    this.#dropped = 0;
    this.#eventCount = 0;
    this.#floor = this.#options.view().version;
    this.#floorStamp = 0;
    this.#waiters.check();
  }

  /** Whether a version that this node has reached is certainly from another history. */
  isDivergent(version: number, stamp: number): boolean {
    return stamp !== 0 && this.#canCheck(version) && this.#stampOf(version) !== stamp;
  }

  /**
   * If `fromVersion` is 0, the watch starts with a snapshot. It ends with NOT_AVAILABLE, LIMIT_EXCEEDED or
   * WRONG_CLUSTER, or when the signal aborts.
   */
  async *watch(request: WatchRequest, signal: AbortSignal): AsyncGenerator<WatchMessage> {
    const { watchersMax, logger } = this.#options;
    if (this.#watchers >= watchersMax)
      throw new LimitExceeded(`too many open watches (limit ${watchersMax})`, {
        setting: 'limits.watches',
        isFull: true,
      });
    this.#watchers++;
    logger.debug({ ...request }, 'metadata watch started');
    try {
      let cursor = request.fromVersion;
      if (this.#options.loaded?.isLoaded === false) yield* this.#untilLoaded(cursor, signal);
      if (cursor > 0) {
        await this.#catchUp(request, signal);
        // A response from an isolated node would make stale metadata look fresh. A watcher that has no metadata skips
        // this check so that a gateway can start while the quorum is lost.
        await this.#requireLeader(signal);
      }
      if (this.isDivergent(cursor, request.fromStamp)) throw differentHistory(request.watcher, cursor);
      if (cursor === 0 || cursor < this.#floor || (request.fromStamp !== 0 && !this.#canCheck(cursor))) {
        await this.#prepareSnapshot(signal);
        const { snapshot, messages } = this.#snapshot();
        yield* messages;
        cursor = snapshot;
      } else {
        // Respond immediately, so that the watcher learns that it is up to date and which controller leads.
        yield this.#message(cursor as MetadataVersion, []);
      }
      yield* this.#follow(cursor, signal);
    } finally {
      this.#watchers--;
    }
  }

  async *#untilLoaded(cursor: number, signal: AbortSignal): AsyncGenerator<WatchMessage> {
    const { loaded, isMember, patienceMs } = this.#options;
    await this.#waitFor(() => loaded?.isLoaded || !isMember(), patienceMs, signal);
    signal.throwIfAborted();
    if (loaded?.isLoaded) return;
    // A new watcher may know no other controller, so it gets their addresses.
    if (cursor === 0) yield this.#message(0 as MetadataVersion, []);
    const state = isMember() ? 'has not caught up with the quorum since it started' : 'is not a member of the quorum';
    throw new DomainError('NOT_AVAILABLE', `this controller ${state}: try another one`);
  }

  async *#follow(from: number, signal: AbortSignal): AsyncGenerator<WatchMessage> {
    const { heartbeatMs, leadership } = this.#options;
    let cursor = from;
    let toldLeader = leadership.leaderId;
    let toldMembers = this.#memberChanges;
    while (!signal.aborted) {
      if (cursor < this.#floor) {
        throw new DomainError(
          'NOT_AVAILABLE',
          `this watch has fallen ${this.#floor - cursor} versions behind the retained history: restart it`,
        );
      }
      const next = this.#changesAfter(cursor);
      // Otherwise this loop would spin forever, looking for the missing changes.
      assert(
        next !== undefined || this.#options.view().version <= cursor,
        'the feed is missing changes that the image has',
      );
      if (next !== undefined) {
        toldLeader = leadership.leaderId;
        yield next;
        cursor = Number(next.version);
        continue;
      }
      const isNews = (): boolean =>
        this.#options.view().version > cursor ||
        this.#memberChanges !== toldMembers ||
        (leadership.leaderId !== 0 && leadership.leaderId !== toldLeader);
      const hasNews = await this.#waitFor(isNews, heartbeatMs, signal);
      if (signal.aborted) return;
      if (hasNews && this.#options.view().version > cursor) continue;
      await this.#requireLeader(signal);
      toldLeader = leadership.leaderId;
      toldMembers = this.#memberChanges;
      yield this.#message(cursor as MetadataVersion, []);
    }
  }

  /** Returns the next changes after `cursor`, as many as fit in one response. */
  #changesAfter(cursor: number): WatchMessage | undefined {
    const first = this.#firstAfter(cursor);
    const events: Uint8Array[] = [];
    let eventCount = 0;
    let version: MetadataVersion | undefined;
    for (let position = first; position < this.#history.length; position++) {
      const change = this.#history[position] as Change;
      if (version !== undefined && eventCount + change.eventCount > this.#options.answerEventsMax) break;
      if (!(change.events instanceof Uint8Array)) change.events = encodeEvents(eventsField, change.events);
      events.push(change.events);
      eventCount += change.eventCount;
      version = change.version;
    }
    return version === undefined ? undefined : this.#message(version, events);
  }

  #canCheck(version: number): boolean {
    return version > this.#floor || (version === this.#floor && this.#floorStamp !== 0);
  }

  /** Returns 0 if the history has no change with this version. */
  #stampOf(version: number): number {
    if (version === this.#floor) return this.#floorStamp;
    const change = this.#history[this.#firstAfter(version - 1)];
    return change?.version === version ? change.stamp : 0;
  }

  /** Returns the position of the first change with a version above `cursor`. */
  #firstAfter(cursor: number): number {
    let low = this.#dropped;
    let high = this.#history.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#history[middle] as Change).version > cursor) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** Encodes the snapshot pages that are not ready yet, in slices so that other work is not blocked. */
  async #prepareSnapshot(signal: AbortSignal): Promise<void> {
    const { view, pages, timers } = this.#options;
    // Pages that change in the meantime are encoded again, so the total work needs a limit.
    let items = view().topicCount + view().partitionCount;
    while (items >= 0 && !signal.aborted) {
      const done = pages().prepare(sliceItems);
      if (done < sliceItems) return;
      items -= done;
      await nextSlice(timers);
    }
  }

  /** The snapshot reflects a single version, although its parts are sent one at a time. */
  #snapshot(): { snapshot: MetadataVersion; messages: Generator<WatchMessage> } {
    const { view, pages, partBytesMax } = this.#options;
    const { version } = view();
    const parts = pages().parts(partBytesMax);
    const message = this.#message.bind(this);
    function* messages(): Generator<WatchMessage> {
      for (const [position, snapshot] of parts.entries()) {
        yield { ...message(version, []), snapshot, hasMoreParts: position < parts.length - 1 };
      }
    }
    return { snapshot: version, messages: messages() };
  }

  #message(version: MetadataVersion, events: readonly Uint8Array[]): WatchMessage {
    const { leaderId, term } = this.#options.leadership;
    const controllers = events.length > 0 ? [] : this.#options.controllers();
    return {
      version,
      stamp: this.#stampOf(version),
      term,
      leaderId,
      events,
      controllers: controllers.map((each) => memberToProto({ diskId: '', ...each })),
    };
  }

  async #catchUp({ fromVersion: version, watcher }: WatchRequest, signal: AbortSignal): Promise<void> {
    const { view, leadership, confirm } = this.#options;
    if (leadership.isReady && view().version < version) {
      await confirm(signal);
      if (view().version < version) throw olderMetadata(view().version, watcher, version);
    }
    if (await this.#hasPatience(() => view().version >= version, signal)) return;
    throw new DomainError(
      'NOT_AVAILABLE',
      `this controller is at version ${view().version} and has not reached ${version}`,
    );
  }

  async #requireLeader(signal: AbortSignal): Promise<void> {
    const { leadership, patienceMs } = this.#options;
    if (await this.#hasPatience(() => leadership.leaderId !== 0, signal)) return;
    throw new DomainError('NOT_AVAILABLE', `this controller has had no leader for ${patienceMs} ms`);
  }

  /**
   * Returns whether the condition became true in time. Throws NOT_AVAILABLE without waiting if it never will, because
   * this controller is not a member.
   */
  async #hasPatience(condition: () => boolean, signal: AbortSignal): Promise<boolean> {
    const { isMember, patienceMs } = this.#options;
    await this.#waitFor(() => condition() || !isMember(), patienceMs, signal);
    signal.throwIfAborted();
    if (condition() || isMember()) return condition();
    throw new DomainError('NOT_AVAILABLE', 'this controller is not a member of the quorum: try another one');
  }

  /** Resolves with false if the timeout expires or the signal aborts. */
  #waitFor(condition: () => boolean, timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    return this.#waiters.until(condition, { timers: this.#options.timers, timeoutMs, signal });
  }
}
