/** An end user's page, with one token at one gateway. It keeps trying, whatever it is denied, and reports all to the ledgers. */
import { type Client, codec, type HistoryPage, isDomainError, type Producer } from '@fleetmq/client';
import { openPage } from '../clients/open-client.ts';
import { attempt } from '../operations.ts';
import { clientNumberOf } from '../world.ts';
import type { Token } from './access-ledger.ts';
import type { RoomContext } from './backend.ts';
import type { Reading } from './ledger.ts';
import { topics } from './seed.ts';

export interface ReadPlan {
  readonly rooms: readonly string[];
  readonly limit: number;
  readonly pagesMax: number;
  /** How long to follow the rooms after paging through them. */
  readonly followMs: number;
}

type Cursor = HistoryPage<string, string>['newer'];

const text = { key: codec.string, value: codec.string };

export class Page {
  readonly #context: RoomContext;
  readonly #token: Token;
  readonly #client: Client;
  readonly #producer: Producer;

  constructor(context: RoomContext, token: Token & { readonly text: string }, gateway: number) {
    this.#context = context;
    this.#token = token;
    this.#client = openPage(context.world, clientNumberOf('pages'), gateway, token.text);
    this.#producer = this.#client.producer({ deliveryTimeoutMs: 5_000 });
  }

  get subject(): string {
    return this.#token.subject;
  }

  close(): Promise<void> {
    return attempt(this.#context.world, 'rooms: pages closed', () => this.#client.close({ timeoutMs: 1_000 }));
  }

  post(room: string): Promise<void> {
    const { ledger } = this.#context;
    const message = ledger.newMessage(room, this.#token);
    return this.#use([room], async () => {
      try {
        ledger.stored(message, await this.#producer.send(topics.messages, message.value, { key: room }));
      } catch (error) {
        message.isDenied = isDomainError(error) && error.code === 'UNAUTHORIZED' && !error.outcomeUnknown;
        throw error;
      }
    });
  }

  /** Pages backward through the rooms' history, and then follows them from the newest page. */
  async read({ rooms, limit, pagesMax, followMs }: ReadPlan): Promise<void> {
    const { world, access, ledger } = this.#context;
    const readings = rooms.map((room) => ledger.newReading(this.#token, room));
    const pages: HistoryPage<string, string>[] = [];
    do {
      const before = pages.at(-1)?.older;
      await this.#use(rooms, async (sinceMs) => {
        const page = await this.#client.history({ topic: topics.messages, onlyKeys: rooms, limit, before, ...text });
        const byReading = Map.groupBy(page.records, ({ key }) => this.#readingOf(readings, key));
        for (const reading of readings) {
          ledger.paged(reading, byReading.get(reading) ?? [], sinceMs);
          reading.reachesStart = page.older === undefined;
          if (before === undefined && access.isCalm) reading.currentMs = sinceMs;
        }
        world.counts.add('rooms: records read', page.records.length);
        if (before !== undefined) world.counts.add('rooms: older pages');
        pages.push(page);
      });
    } while (pages.at(-1)?.older !== undefined && pages.length < pagesMax);
    const [newest] = pages;
    if (newest !== undefined && followMs > 0) await this.#follow(readings, newest.newer, followMs);
  }

  /** Opens the table of titles for one room. Without faults, it must have the title with the number `newest` or a later one. */
  openTitle(room: string, newest: number): Promise<void> {
    const { access } = this.#context;
    return this.#use([room], async (sinceMs) => {
      await using table = await this.#client.table(topics.titles, { onlyKeys: [room], timeoutMs: 5_000, ...text });
      table.on('error', () => undefined);
      access.allowed(this.#token, room, sinceMs);
      const [name, number] = table.get(room)?.split(' ') ?? [];
      if (table.size !== 1 || name !== room || (access.isCalm && Number(number) < newest))
        access.fail('a table has the newest value of its keys', `${room} ${newest} is in it as ${[...table]}`);
    });
  }

  #follow(readings: readonly Reading[], from: Cursor, followMs: number): Promise<void> {
    const { world, access, ledger } = this.#context;
    const rooms = readings.map(({ room }) => room);
    return this.#use(rooms, async (sinceMs) => {
      const feed = this.#client.consumer({
        topic: topics.messages,
        onlyKeys: rooms,
        from,
        ...text,
        onErase: (erasure) => {
          world.counts.add('rooms: erasures reported');
          this.#readingOf(readings, erasure.key).erased.push(erasure);
        },
        onDenied: (keys) => {
          world.counts.add('rooms: feeds that lost a room');
          for (const key of keys) access.denied(this.#token, [key], sinceMs);
        },
      });
      world.scheduler.time.after(followMs, () => void feed.close());
      for await (const record of feed) {
        world.counts.add('rooms: records followed');
        ledger.followed(this.#readingOf(readings, record.key), record, sinceMs);
      }
    });
  }

  #readingOf(readings: readonly Reading[], key: string | null | undefined): Reading {
    const reading = readings.find(({ room }) => room === key);
    if (reading === undefined) throw new Error(`${this.#token.subject} got the key ${key} without requesting it`);
    return reading;
  }

  async #use(rooms: readonly string[], work: (sinceMs: number) => Promise<void>): Promise<void> {
    const { access } = this.#context;
    const sinceMs = access.nowMs;
    try {
      await work(sinceMs);
    } catch (error) {
      if (isDomainError(error) && error.code === 'UNAUTHORIZED') access.denied(this.#token, rooms, sinceMs);
      if (isDomainError(error) && error.code === 'UNAUTHENTICATED') access.refused(this.#token);
      throw error;
    }
  }
}
