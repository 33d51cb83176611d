/** Judges the messages that readers get by key against those that were written and erased. Each room stays in one partition. */
import { type Change, effectMs, newChange, type RoomAccessLedger, type Token } from './access-ledger.ts';

interface Position {
  readonly partition: number;
  readonly offset: number;
}

export interface Message {
  /** Unique, and easy to find on a disk. */
  readonly value: string;
  readonly room: string;
  /** Undefined for the backend. */
  readonly author: Token | undefined;
  readonly sentMs: number;
  /** When it was first acknowledged or read. */
  storedMs: number;
  position?: Position;
  /** Its author was told that it had not been written. */
  isDenied: boolean;
  /** The first request that may have erased it, and the first confirmation that it is erased. */
  readonly erasure: Change;
}

export type StoredMessage = Message & { readonly position: Position };

export interface ReadRecord extends Position {
  readonly key: string | null | undefined;
  readonly value: string | null | undefined;
}

/** What one reader has got of one room, from pages of history and then from a feed. It must have no gap. */
export interface Reading {
  readonly token: Token;
  readonly room: string;
  readonly messages: StoredMessage[];
  /** The ranges that `onErase` has reported. */
  readonly erased: { readonly fromOffset: number; readonly toOffset: number }[];
  reachesStart: boolean;
  /** It must have all messages that were stored before this time. Under faults, a page may come from a former leader. */
  currentMs: number;
  lastReadMs: number;
}

/** Matches the start of every message's value. */
export const valuePattern = /<m\d+>/g;

export class RoomLedger {
  readonly #access: RoomAccessLedger;
  readonly #messages = new Map<string, Message>();
  readonly #readings: Reading[] = [];

  constructor(access: RoomAccessLedger) {
    this.#access = access;
  }

  get erased(): Message[] {
    return [...this.#messages.values()].filter(({ erasure }) => Number.isFinite(erasure.confirmedMs));
  }

  messagesOf(room: string): Message[] {
    return [...this.#messages.values()].filter((message) => message.room === room);
  }

  storedIn(room: string): StoredMessage[] {
    return this.messagesOf(room).filter((message): message is StoredMessage => message.position !== undefined);
  }

  newMessage(room: string, author?: Token): Message {
    const value = `<m${this.#messages.size}>`;
    const times = { sentMs: this.#access.nowMs, storedMs: Number.POSITIVE_INFINITY, erasure: newChange() };
    const message = { value, room, author, isDenied: false, ...times };
    this.#messages.set(value, message);
    return message;
  }

  newReading(token: Token, room: string): Reading {
    const reading = { token, room, messages: [], erased: [], reachesStart: false, currentMs: 0, lastReadMs: 0 };
    this.#readings.push(reading);
    return reading;
  }

  stored(message: Message, { partition, offset }: Position): StoredMessage {
    const access = this.#access;
    const { value, room, author, sentMs, position = { partition, offset } } = message;
    if (position.partition !== partition || position.offset !== offset)
      access.fail('a message is stored once', `${value} is at offsets ${position.offset} and ${offset}`);
    if (message.position === undefined && author !== undefined) access.allowed(author, room, sentMs);
    return Object.assign(message, { position, storedMs: Math.min(message.storedMs, access.nowMs) });
  }

  /** A call that began at `sinceMs` has returned these records, which come before those that the reading has. */
  paged(reading: Reading, records: readonly ReadRecord[], sinceMs: number): void {
    this.#access.allowed(reading.token, reading.room, sinceMs);
    reading.lastReadMs = this.#access.nowMs;
    reading.messages.unshift(...records.map((record) => this.#read(reading, record, sinceMs)));
  }

  /** A feed that began at `sinceMs` has delivered this record. */
  followed(reading: Reading, record: ReadRecord, sinceMs: number): void {
    const message = this.#read(reading, record, sinceMs);
    reading.lastReadMs = this.#access.nowMs;
    reading.messages.push(message);
    const unreported = this.storedIn(reading.room).find(
      ({ erasure, position: { offset } }) =>
        erasure.requestedMs > sinceMs &&
        erasure.confirmedMs < message.sentMs &&
        !reading.erased.some(({ fromOffset, toOffset }) => fromOffset <= offset && offset < toOffset),
    );
    if (unreported !== undefined)
      this.#access.fail('a feed reports erasures', `${message.value} came before the erasure of ${unreported.value}`);
  }

  /** Takes all records of the topic, as a consumer without `onlyKeys` has read them at the end. */
  scanned(records: readonly ReadRecord[]): void {
    const found = new Set<Message>(records.map((record) => this.#identify(record)));
    for (const message of this.#messages.values()) {
      const { value, position, isDenied, erasure } = message;
      if (isDenied && position !== undefined) this.#access.fail('a denied write leaves no record', value);
      if (position !== undefined && !found.has(message) && !Number.isFinite(erasure.requestedMs))
        this.#access.fail('only erased records disappear', `${value} is not at offset ${position.offset}`);
    }
  }

  /** Call this at the end, because a reader can pass a message before its offset is known here. */
  judgeReadings(): void {
    for (const reading of this.#readings) {
      const problem = this.#problemOf(reading);
      const text = `${reading.token.subject} read ${reading.room} until ${reading.lastReadMs} ms, and ${problem}`;
      if (problem !== undefined) this.#access.fail('reads by key equal the log', text);
    }
  }

  #problemOf({ room, messages, reachesStart, currentMs, lastReadMs }: Reading): string | undefined {
    const offsets = messages.map(({ position }) => position.offset);
    if (offsets.some((offset, index) => offset <= (offsets[index - 1] ?? -1))) return `got the offsets ${offsets}`;
    const from = reachesStart ? 0 : (offsets[0] ?? Number.POSITIVE_INFINITY);
    const missing = this.storedIn(room).find(
      ({ position: { offset }, storedMs, erasure }) =>
        offset >= from &&
        (offset < (offsets.at(-1) ?? 0) || storedMs < currentMs) &&
        erasure.requestedMs > lastReadMs &&
        !offsets.includes(offset),
    );
    return missing && `missed ${missing.value} at offset ${missing.position.offset}`;
  }

  #read({ token, room }: Reading, record: ReadRecord, sinceMs: number): StoredMessage {
    const access = this.#access;
    const message = this.#identify(record);
    const { value, sentMs, erasure } = message;
    access.allowed(token, room, Math.max(sinceMs, sentMs));
    if (access.isCalm && erasure.confirmedMs + effectMs.calm < sinceMs)
      access.fail('an erased record is not served by key', `${value} was erased at ${erasure.confirmedMs} ms`);
    return message;
  }

  #identify(record: ReadRecord): StoredMessage {
    const message = this.#messages.get(record.value?.trimEnd() ?? '');
    if (message?.room !== record.key || message === undefined)
      throw new Error(`nobody has written ${record.value} to ${record.key}`);
    return this.stored(message, record);
  }
}
