/**
 * One room's members, which a gateway derives once for all its watchers from the room's heartbeats. Watchers get only changes, so a
 * heartbeat that changes nothing costs nothing for each of them. It reads with the gateway's own rights, and charges
 * the watcher who opens it for loading it.
 */
import type { TopicImage } from '@fleetmq/metadata';
import { erases } from '@fleetmq/record';
import { toDomainError } from '@fleetmq/rpc';
import {
  type Checksum,
  type Clock,
  DomainError,
  type KeySelection,
  type Logger,
  runningMs,
  subjectHeader,
  type Timer,
  type Timers,
  toLatin1,
  topicReplaced,
  Waiters,
} from '@fleetmq/shared';
import { Roster, ttlMaxMs } from '../../domain/watch/roster.ts';
import type { Seat } from '../../domain/watch/seat.ts';
import { fetchBounds } from '../../wire/fetch.ts';
import { type PlacedMessage, sizeOfAll } from '../../wire/watch/placed-message.ts';
import { encodeDetails } from '../../wire/watch/responses.ts';
import { readHistory } from '../keys/history.ts';
import { type Account, ownKeyRead } from '../keys/key-calls.ts';
import { findTopic } from '../messages/calls.ts';
import { type FollowDeps, followKeys, type Step } from './follow-keys.ts';

/** The members at one moment. */
export interface Listing {
  /** A checksum, so that it is the same at every gateway. */
  readonly cursor: string;
  /** The encoded details of an update that has all members. */
  readonly all: Uint8Array;
  /** The same for the changes since the listing with `previousCursor`. */
  readonly changes: Uint8Array;
  readonly previousCursor: string | undefined;
}

export interface ChargedSeat {
  readonly seat: Seat;
  /** Adds to the produce quota of the caller who has entered, and returns how long it must wait. */
  readonly charge: (bytes: number) => number;
}

export interface RoomPorts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly checksum: Checksum;
  readonly logger: Logger;
}

/** History is read in growing pages, until one reaches back far enough. Anyone who is missed appears with the next heartbeat. */
const pageLimits = [100, 2_000, 10_000];
/** Changes that come faster than this share an update. */
const gapMs = 50;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function selectionOfRoom(name: string): KeySelection {
  return { keys: new Set([toLatin1(encoder.encode(name))]), prefixes: [] };
}

export class Room {
  readonly topic: TopicImage;
  readonly name: string;
  readonly roster = new Roster<unknown>();
  /** The tabs that this gateway keeps in the room, by `seatKeyOf`. */
  readonly seats = new Map<string, ChargedSeat>();
  /** They are checked when `listing` or `failure` changes. */
  readonly waiters = new Waiters();
  /** Undefined until the room has loaded. */
  listing: Listing | undefined;
  /** Why the room has closed. */
  failure: DomainError | undefined;
  readonly #deps: FollowDeps;
  readonly #ports: RoomPorts;
  readonly #closing = new AbortController();
  /** Each member's state as JSON. */
  #states = new Map<string, string>();
  #timer: Timer | undefined;
  #listedAtMs = Number.NEGATIVE_INFINITY;
  /** The total length of this process's pauses that the roster already allows for. */
  #pausedMs = 0;

  constructor(deps: FollowDeps, ports: RoomPorts, topic: TopicImage, name: string, opener: Account) {
    this.#deps = deps;
    this.#ports = ports;
    this.topic = topic;
    this.name = name;
    this.#follow(opener).catch((thrown: unknown) => this.close(toDomainError(thrown, ports.logger)));
  }

  close(cause: DomainError): void {
    // A watcher has no position in the topic, so it only has to call again.
    const isBehind = cause.code === 'OFFSET_OUT_OF_RANGE';
    this.failure ??= isBehind ? new DomainError('NOT_AVAILABLE', cause.message, { cause }) : cause;
    this.#closing.abort(this.failure);
    this.#timer?.cancel();
    this.waiters.check();
  }

  async #follow(opener: Account): Promise<void> {
    const offsets = await this.#load(opener);
    this.#list();
    // Watchers share what follows, and each is charged for the changes that it is sent.
    const shared: Account = { owner: undefined, isScoped: opener.isScoped, charge: () => 0 };
    await followKeys(this.#deps, { admit: () => this.#read(shared), offsets }, (step) => void this.#apply(step));
  }

  #apply({ messages, erasures }: Step): void {
    for (const message of messages) this.#add(message);
    for (const erasure of erasures)
      this.roster.remove(({ partition, offset }) => partition === erasure.partition && erases(erasure, offset));
    if (messages.length + erasures.length > 0)
      this.#listAfter(this.#listedAtMs + gapMs - this.#ports.clock.monotonicMs());
  }

  async #read(account: Account): Promise<ReturnType<typeof ownKeyRead>> {
    const topic = await findTopic(this.#deps.keys.upstreams, this.topic.name);
    if (topic.topicId !== this.topic.topicId) throw topicReplaced(topic.name);
    return ownKeyRead(topic, selectionOfRoom(this.name), this.#closing.signal, account);
  }

  /** Returns where the newest page ends. */
  async #load(opener: Account): Promise<number[]> {
    const sinceMs = this.#ports.clock.wallMs() - ttlMaxMs;
    const call = await this.#read(opener);
    let newest: readonly number[] | undefined;
    let endOffsets: readonly number[] = [];
    for (const limit of pageLimits) {
      const read = call.with({ limit, isPerKey: false, endOffsets, unfinished: [] });
      const page = await readHistory(this.#deps.keys, read, fetchBounds.bytesDefault);
      const messages = this.#deps.recentMessages.messagesOf(page);
      opener.charge(sizeOfAll(messages));
      for (const message of messages) this.#add(message);
      newest ??= page.endOffsets;
      endOffsets = page.startOffsets;
      if (!page.hasOlder || messages.some(({ appendTimeMs }) => appendTimeMs < sinceMs)) break;
    }
    return [...(newest ?? [])];
  }

  #add({ partition, record, appendTimeMs }: PlacedMessage): void {
    const author = record.headers.findLast(({ key }) => key === subjectHeader)?.value;
    if (author === undefined || record.value === undefined) return;
    const subject = decoder.decode(author);
    const text = decoder.decode(record.value);
    this.#allowForPauses();
    const tab = this.roster.add({ subject, text, partition, offset: record.offset, timeMs: appendTimeMs });
    if (tab === undefined) return;
    const key = seatKeyOf(subject, tab.heartbeat.tab);
    if (this.seats.get(key)?.seat.observe(tab) === false) this.seats.delete(key);
  }

  /** Heartbeats expire by the wall clock, which continues during a pause. */
  #allowForPauses(): void {
    const { clock } = this.#ports;
    const pauseMs = Math.floor(clock.monotonicMs() - runningMs(clock) - this.#pausedMs);
    if (pauseMs <= 0) return;
    this.#pausedMs += pauseMs;
    this.roster.extend(pauseMs);
  }

  #listAfter(delayMs: number): void {
    this.#timer?.cancel();
    if (this.failure !== undefined) return;
    if (delayMs <= 0) this.#list();
    else this.#timer = this.#ports.timers.after(Math.ceil(delayMs), () => this.#list());
  }

  #list(): void {
    const { clock, checksum } = this.#ports;
    const nowMs = clock.wallMs();
    this.#allowForPauses();
    const present = this.roster.at(nowMs);
    const members = present.members.map(({ subject, state }) => ({ subject, state: JSON.stringify(state) ?? '' }));
    const before = this.#states;
    this.#states = new Map(members.map(({ subject, state }) => [subject, state]));
    this.#listedAtMs = clock.monotonicMs();
    this.#listAfter(Math.max(gapMs, present.untilMs - nowMs));

    const changed = members.filter(({ subject, state }) => before.get(subject) !== state);
    const left = [...before.keys()].filter((subject) => !this.#states.has(subject));
    if (this.listing !== undefined && changed.length + left.length === 0) return;
    const all = encodeDetails({ reset: true, members });
    const changes = encodeDetails({ members: changed, left });
    this.listing = { cursor: `r1.${checksum.crc32(all)}`, all, changes, previousCursor: this.listing?.cursor };
    this.waiters.check();
  }
}

export function seatKeyOf(subject: string, tab: string): string {
  return JSON.stringify([subject, tab]);
}
