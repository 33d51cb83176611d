/**
 * The rooms that a gateway's pages watch. One background task writes the heartbeats of all their tabs together, and the leaves of
 * those whose streams have ended. A gateway that stops writes no leaves, because its pages come back through another.
 */
import type { TopicImage } from '@fleetmq/metadata';
import {
  type Conditions,
  chunksOf,
  DomainError,
  partitionOfKey,
  randomId,
  runningMs,
  SupervisedTask,
  subjectHeader,
} from '@fleetmq/shared';
import type { NewMessage } from '../../domain/messages/publish.ts';
import { type Heartbeat, presenceHeartbeatMs } from '../../domain/watch/roster.ts';
import { graceMs, type Seat } from '../../domain/watch/seat.ts';
import type { Account } from '../keys/key-calls.ts';
import { ownContext, within } from '../messages/calls.ts';
import { type PublishDeps, publish } from '../messages/publish.ts';
import type { FollowDeps } from './follow-keys.ts';
import { Room, type RoomPorts } from './room.ts';

interface RoomsDeps extends RoomPorts, PublishDeps, FollowDeps {
  readonly conditions: Conditions;
}

interface OpenRoom {
  readonly room: Room;
  watchers: number;
  /** When the last watcher has gone, on the monotonic clock. */
  idleSinceMs: number;
}

interface Write {
  readonly topic: TopicImage;
  readonly seat: Seat;
  readonly message: NewMessage;
}

const roundMs = 1_000;
const writeMs = 5_000;
/** Keeps a request far below the size limit, even if every tab has the largest state. */
const messagesPerWrite = 500;
/** About what a stored heartbeat has besides its key and value. */
const heartbeatOverheadBytes = 64;
const utf8 = new TextEncoder();

export class Rooms implements AsyncDisposable {
  /** Tells this gateway's heartbeats from those of others. */
  readonly gatewayId: string;
  readonly #deps: RoomsDeps;
  readonly #rooms = new Map<string, OpenRoom>();
  readonly #task: SupervisedTask;
  #renewedAtMs = 0;

  constructor(deps: RoomsDeps) {
    const { clock, logger, conditions, timers, random } = deps;
    this.#deps = deps;
    this.gatewayId = randomId(random).slice(0, 8);
    const options = {
      name: 'the heartbeat of presence',
      clock,
      logger,
      conditions,
      backoff: { baseMs: roundMs, maxMs: roundMs },
    };
    this.#task = new SupervisedTask(options, (signal) => this.#round(signal));
    this.#task.start({ timers, delayMs: () => (this.#rooms.size > 0 ? roundMs : Number.POSITIVE_INFINITY) });
  }

  /** Keeps the room open until the result is disposed of. If it has to be loaded, that counts against `account`. */
  open(topic: TopicImage, name: string, account: Account): { readonly room: Room } & Disposable {
    this.#task.signal.throwIfAborted();
    const key = `${topic.topicId} ${name}`;
    let open = this.#rooms.get(key);
    if (open === undefined || open.room.failure !== undefined)
      open = { room: new Room(this.#deps, this.#deps, topic, name, account), watchers: 0, idleSinceMs: 0 };
    const opened = open;
    this.#rooms.set(key, opened);
    opened.watchers++;
    this.#task.wake(roundMs);
    const release = (): void => {
      opened.watchers--;
      opened.idleSinceMs = this.#deps.clock.monotonicMs();
    };
    return { room: opened.room, [Symbol.dispose]: release };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { room } of this.#rooms.values())
      room.close(new DomainError('SHUTTING_DOWN', 'the gateway is shutting down'));
    await this.#task[Symbol.asyncDispose]();
  }

  async #round(signal: AbortSignal): Promise<void> {
    const nowMs = this.#deps.clock.monotonicMs();
    const isRenewing = nowMs - this.#renewedAtMs >= presenceHeartbeatMs;
    if (isRenewing) this.#renewedAtMs = nowMs;
    const writes: Write[] = [];
    for (const [key, { room, watchers, idleSinceMs }] of this.#rooms) {
      for (const write of this.#dueIn(room, isRenewing)) writes.push(write);
      if (watchers > 0 || room.seats.size > 0 || nowMs - idleSinceMs < graceMs) continue;
      room.close(new DomainError('CANCELLED', 'nobody watches the room'));
      this.#rooms.delete(key);
    }
    // Each partition has its own requests, so that one without a leader does not fail the others.
    const groups = Map.groupBy(writes, ({ topic, message }) => {
      const partitionCount = this.#deps.upstreams.image.topicByName(topic.name)?.partitionCount ?? 1;
      return `${topic.topicId} ${partitionOfKey(message.key as Uint8Array, partitionCount)}`;
    });
    const results = await Promise.allSettled([...groups.values()].map((group) => this.#write(group, signal)));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }

  *#dueIn(room: Room, isRenewing: boolean): Generator<Write> {
    const { topic, name, seats } = room;
    const nowMs = this.#deps.clock.wallMs();
    // The topic may be gone. If it is not, the pages enter again, and those that do not expire.
    if (room.failure !== undefined) seats.clear();
    for (const [key, { seat, charge }] of seats) {
      const hasLeft = seat.hasLeft(runningMs(this.#deps.clock));
      if (hasLeft) seats.delete(key);
      if (!hasLeft && !isRenewing && !seat.isUrgent) continue;
      // A page's own heartbeat would not get through either.
      if (!hasLeft && charge(0) > presenceHeartbeatMs) continue;
      const message = heartbeatMessage(name, seat.next(nowMs, hasLeft), seat.subject);
      charge(chargedBytesOf(message));
      yield { topic, seat, message };
    }
  }

  /** A leave is not retried, because the tab expires without it. */
  async #write(writes: readonly Write[], signal: AbortSignal): Promise<void> {
    const topic = (writes[0] as Write).topic.name;
    try {
      for (const chunk of chunksOf(writes, messagesPerWrite)) {
        const publication = { topic, messages: chunk.map(({ message }) => message), idempotencyKey: '', clientId: '' };
        await publish(this.#deps, publication, within(ownContext(signal), writeMs));
      }
    } catch (error) {
      for (const { seat } of writes) seat.isUrgent = true;
      throw error;
    }
  }
}

/** Without a subject, the end user's write adds it. */
export function heartbeatMessage(room: string, heartbeat: Heartbeat, subject?: string): NewMessage {
  const headers = subject === undefined ? [] : [{ key: subjectHeader, value: utf8.encode(subject) }];
  return { key: utf8.encode(room), value: utf8.encode(JSON.stringify(heartbeat)), headers, jobId: '', delayMs: 0 };
}

export function chargedBytesOf({ key, value }: NewMessage): number {
  return (key?.length ?? 0) + (value?.length ?? 0) + heartbeatOverheadBytes;
}
