/** The application's backend: it changes memberships, revokes tokens, posts and erases messages, and renames rooms. */
import { type Client, codec, isDomainError, type Producer } from '@fleetmq/client';
import type { Random } from '@fleetmq/shared';
import { openClient } from '../clients/open-client.ts';
import { attempt, insist, oneOf } from '../operations.ts';
import { clientNumberOf, type FleetWorld } from '../world.ts';
import { effectMs, newChange, type RoomAccessLedger, type Token } from './access-ledger.ts';
import type { ReadRecord, RoomLedger } from './ledger.ts';
import { allRooms, changingRooms, lobby, type RoomSeed, staff, topics, visitors } from './seed.ts';

export interface RoomContext {
  readonly world: FleetWorld;
  readonly access: RoomAccessLedger;
  readonly ledger: RoomLedger;
}

type JoinListener = (subject: string, room: string) => void;

const scope = [topics.messages, topics.titles].map(
  (resourceName) => ({ operation: 'ALL', resourceType: 'key', resourceName, keysFrom: topics.members }) as const,
);
const compacted = { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '1000' };
const configs = {
  // Erased records stay in the log for half of this, and meanwhile only their markers hide them.
  [topics.messages]: { erasable: 'true', 'max.compaction.lag.ms': '12000' },
  [topics.titles]: compacted,
  // Tombstones expire during an outage.
  [topics.members]: { ...compacted, 'delete.retention.ms': '5000' },
};

export class RoomBackend {
  /** For each room, the number in its newest acknowledged title. */
  readonly titles = new Map<string, number>();
  readonly #context: RoomContext;
  readonly #random: Random;
  readonly #client: Client;
  /** It calls the brokers directly, so it can reach a leader that has been replaced. */
  readonly #moderator: Client;
  readonly #producer: Producer;
  #titleCount = 0;
  #isResting = false;

  constructor(context: RoomContext) {
    const { world } = context;
    this.#context = context;
    this.#random = world.random('room backend');
    this.#client = openClient(world, clientNumberOf('room backend'), true);
    this.#moderator = openClient(world, clientNumberOf('room moderator'), false);
    this.#producer = this.#client.producer({ acks: 'all', compression: 'none' });
  }

  async prepare({ partitions, hasRandomFaults }: RoomSeed): Promise<void> {
    const { access, world } = this.#context;
    const { replicationFactor, minInsyncReplicas } = world.seed;
    const assignments = Array.from({ length: partitions }, () => [1, 2, 3]);
    const layout = hasRandomFaults ? { partitions, replicationFactor } : { assignments };
    const sizes = { 'segment.bytes': '4096', 'max.message.bytes': '4096' };
    for (const [topic, own] of Object.entries(configs)) {
      const config = { ...own, ...sizes, 'min.insync.replicas': String(minInsyncReplicas) };
      await insist(world, () => this.#client.admin.topics.create(topic, { ...layout, config, ifNotExists: true }));
    }
    const join = (subject: string, room: string): Promise<void> =>
      access.track(access.newStay(subject, room).join, () => this.#setRow(subject, room, ''));
    await Promise.all([
      ...visitors.map((subject) => join(subject, lobby)),
      ...allRooms.flatMap((room) => [join(staff, room), this.#rename(room)]),
    ]);
  }

  /** Resolves when it rests, and none of its calls is in flight. */
  async run(onJoined: JoinListener): Promise<void> {
    await Promise.all([
      ...visitors.flatMap((subject) => changingRooms.map((room) => this.#changeRow(subject, room, onJoined))),
      this.#repeat('rooms: posts of the backend', 300, () => this.#post()),
      this.#repeat('rooms: renames', 1_000, () => this.#rename(oneOf(this.#random, allRooms))),
      this.#repeat('rooms: erasures', 1_500, () => this.#erase(oneOf(this.#random, allRooms))),
      this.#repeat('rooms: revocations', 40_000, () => this.#revoke(oneOf(this.#random, visitors))),
    ]);
  }

  rest(): void {
    this.#isResting = true;
  }

  async createToken(subject: string): Promise<Token & { readonly text: string }> {
    const creation = { ...newChange(), requestedMs: this.#context.access.nowMs };
    const { token } = await this.#client.createToken({ subject, scope });
    creation.confirmedMs = this.#context.access.nowMs;
    return { subject, creation, text: token };
  }

  /** Reads the messages without the key index. */
  async scan(): Promise<ReadRecord[]> {
    const options = { from: 'earliest', until: 'end', key: codec.string, value: codec.string } as const;
    const records: ReadRecord[] = [];
    for await (const record of this.#moderator.consumer({ topic: topics.messages, ...options })) records.push(record);
    return records;
  }

  /** After a change with an unknown outcome, the row is left alone. */
  #changeRow(subject: string, room: string, onJoined: JoinListener): Promise<void> {
    const { world, access } = this.#context;
    return attempt(world, 'rooms: rows', async () => {
      await this.#pass(this.#random.next() * 3_000);
      while (!this.#isResting) {
        const { join, removal } = access.newStay(subject, room);
        await access.track(join, () => this.#setRow(subject, room, ''));
        onJoined(subject, room);
        await this.#pass(this.#random.next() * 8_000);
        if (this.#isResting) return;
        await access.track(removal, () => this.#setRow(subject, room, null));
        world.counts.add('rooms: removals');
        const isLong = !access.isCalm && this.#random.next() < 0.7;
        await this.#pass(isLong ? 3 * effectMs.faulty : this.#random.next() * 3 * effectMs.calm);
      }
    });
  }

  #setRow(subject: string, room: string, value: string | null): Promise<unknown> {
    return this.#producer.send(topics.members, value, { key: `${subject}/${room}` });
  }

  /** Some batches have several messages, and some are large enough for the index to note where their records are. */
  async #post(): Promise<void> {
    const { ledger } = this.#context;
    const posts = Array.from({ length: oneOf(this.#random, [1, 1, 4]) }, async () => {
      const message = ledger.newMessage(oneOf(this.#random, allRooms));
      const value = message.value.padEnd(oneOf(this.#random, [0, 100]));
      ledger.stored(message, await this.#producer.send(topics.messages, value, { key: message.room }));
    });
    await Promise.all(posts);
  }

  async #rename(room: string): Promise<void> {
    const number = ++this.#titleCount;
    await this.#producer.send(topics.titles, `${room} ${number}`, { key: room });
    this.titles.set(room, number);
  }

  async #erase(room: string): Promise<void> {
    const { access, ledger } = this.#context;
    const stored = ledger.storedIn(room);
    const one = this.#random.next() < 0.95 ? oneOf(this.#random, stored.slice(-10)) : undefined;
    const requestedMs = access.nowMs;
    try {
      await this.#moderator.admin.erase(topics.messages, { key: room, ...one?.position });
      for (const { erasure } of one ? [one] : stored) erasure.confirmedMs = Math.min(erasure.confirmedMs, access.nowMs);
    } catch (error) {
      if (isDomainError(error) && error.code === 'INVALID_REQUEST')
        access.fail('a stored record can be erased', error.message);
      throw error;
    } finally {
      // Erasing a whole key may also take the messages that were sent during the call.
      for (const { erasure } of one ? [one] : ledger.messagesOf(room))
        erasure.requestedMs = Math.min(erasure.requestedMs, requestedMs);
    }
  }

  #revoke(subject: string): Promise<void> {
    const { access } = this.#context;
    return access.track(access.newRevocation(subject), () => this.#client.revokeTokens({ subject }));
  }

  async #repeat(what: string, pauseMaxMs: number, work: () => Promise<void>): Promise<void> {
    // Even the rarest work happens once before the faults.
    await this.#pass(pauseMaxMs / 10);
    while (!this.#isResting) {
      await attempt(this.#context.world, what, work);
      await this.#pass(this.#random.next() * pauseMaxMs);
    }
  }

  /** Ends early when the backend rests. */
  async #pass(delayMs: number): Promise<void> {
    for (let leftMs = delayMs; leftMs > 0 && !this.#isResting; leftMs -= 1_000)
      await this.#context.world.scheduler.time.pass(Math.min(leftMs, 1_000));
  }
}
