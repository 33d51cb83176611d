/**
 * Restores the records that failed from their dead letters, and sends them back to where they were read. A record is sent
 * intact or not at all: one that was split into parts is joined, and one that lost its key or headers is refused.
 */
import { type Client, headerText, type ProducerRecord, type QueryRecord } from '@fleetmq/client/web';
import { isTransient, messageOf } from '../state/errors.ts';
import { sizeOf } from './search.ts';

const prefix = 'dead-letter.';
/** Limits the records that are in flight. */
const chunkMax = { records: 500, bytes: 4 * 1024 * 1024 };
const problemsKept = 5;

function headerOf(record: QueryRecord, name: string): string | undefined {
  return headerText(record, prefix + name);
}

/** Undefined unless the record is a dead letter. */
export function sourceTopicOf(record: QueryRecord): string | undefined {
  return headerOf(record, 'topic');
}

/** One pass over some dead letters, which either sends them or only counts them. */
export class SendBack {
  /** The number of records by source topic. */
  readonly counts = new Map<string, number>();
  /** The records that are not dead letters. */
  others = 0;
  failed = 0;
  /** The first few failures. */
  readonly problems: string[] = [];
  readonly #client: Client;
  readonly #signal: AbortSignal;
  /** The first parts of the split records that have been joined. */
  readonly #joined = new Set<string>();
  readonly #partitionCounts = new Map<string, Promise<number>>();

  constructor(client: Client, signal: AbortSignal) {
    this.#client = client;
    this.#signal = signal;
  }

  /** Stops with the error if the cluster is unavailable. Any other failure is counted. */
  async run(letters: AsyncIterable<QueryRecord> | Iterable<QueryRecord>, { isDryRun }: { isDryRun: boolean }) {
    // A record that was compressed in its topic may not fit there otherwise.
    const producer = this.#client.producer({ deliveryTimeoutMs: 30_000, compression: 'lz4' });
    let sending: Promise<unknown>[] = [];
    let bytes = 0;
    const settle = async (): Promise<void> => {
      const outage = (await Promise.all(sending)).find(isTransient);
      [sending, bytes] = [[], 0];
      if (outage !== undefined) throw outage;
    };
    try {
      for await (const letter of letters) {
        this.#signal.throwIfAborted();
        const fail = (error: unknown) => this.#fail(letter, error);
        const record = await this.#restore(letter).catch((error: unknown) => {
          if (isTransient(error) || this.#signal.aborted) throw error;
          fail(error);
        });
        if (record === undefined) continue;
        const count = (): void => void this.counts.set(record.topic, (this.counts.get(record.topic) ?? 0) + 1);
        sending.push((isDryRun ? Promise.resolve() : producer.send(record)).then(count, fail));
        bytes += sizeOf(letter);
        if (sending.length >= chunkMax.records || bytes >= chunkMax.bytes) await settle();
      }
      await settle();
    } finally {
      await Promise.all(sending);
      // Each `send` has reported its own failure.
      await producer.close().catch(() => undefined);
    }
  }

  #fail({ offset, partition }: QueryRecord, error: unknown): unknown {
    const problem = `Offset ${offset} of partition ${partition}: ${messageOf(error)}`;
    if (this.failed++ < problemsKept) this.problems.push(problem);
    return error;
  }

  /** Undefined for a record that is not a dead letter, and for a further part of one. */
  async #restore(letter: QueryRecord): Promise<ProducerRecord | undefined> {
    const topic = sourceTopicOf(letter);
    if (topic === undefined) {
      this.others++;
      return undefined;
    }
    const parts = await this.#partsOf(letter);
    if (parts.length > 1) {
      const id = `${letter.partition} ${parts[0]?.offset}`;
      if (this.#joined.has(id)) return undefined;
      this.#joined.add(id);
    }
    const omitted = headerOf(letter, 'omitted');
    if (omitted !== undefined) throw new Error(`the dead letter lacks the record's ${omitted.replace(',', ' and ')}`);
    const partition = Number(/^\d+$/.exec(headerOf(letter, 'partition') ?? '')?.[0]);
    return {
      topic,
      partition: partition < (await this.#partitionCountOf(topic)) ? partition : undefined,
      key: letter.keyBytes,
      value: parts.length > 1 ? await joinValues(parts) : (letter.valueBytes ?? null),
      headers: letter.headers.filter(({ key }) => !key.startsWith(prefix)),
    };
  }

  /** Throws if the topic is gone, or the user may not write to it. */
  #partitionCountOf(topic: string): Promise<number> {
    const bounds = { signal: this.#signal };
    const read = async (): Promise<number> => {
      const write = { operation: 'WRITE', resourceType: 'topic', resourceName: topic } as const;
      const [isAllowed] = await this.#client.checkPermissions([write], bounds);
      if (!isAllowed) throw new Error(`you need WRITE on topic ${topic}`);
      return (await this.#client.admin.topics.describe(topic, bounds)).topic.partitions.length;
    };
    const count = this.#partitionCounts.get(topic) ?? read();
    this.#partitionCounts.set(topic, count);
    return count;
  }

  /** The parts of a record are in one partition and in order, but other dead letters may be between them. */
  async #partsOf(letter: QueryRecord): Promise<QueryRecord[]> {
    const part = headerOf(letter, 'part');
    if (part === undefined) return [letter];
    const [index = 0, count = 0] = part.split('/').map(Number);
    const where = ['topic', 'partition', 'offset']
      .map((name) => `headers["${prefix}${name}"] == ${JSON.stringify(headerOf(letter, name) ?? '')}`)
      .join(' && ');
    const { topic, partition, offset } = letter;
    const siblings = { topic, partitions: [partition], where, signal: this.#signal };
    const read = (limit: number, range: { from: number } | { until: number; newestFirst: true }) =>
      limit > 0 ? this.#client.query({ ...siblings, ...range, limit }).toArray() : [];
    const before = await read(index - 1, { until: offset, newestFirst: true });
    const parts = [...before.toReversed(), letter, ...(await read(count - index, { from: offset + 1 }))];
    if (parts.length === count && parts.every((each, at) => headerOf(each, 'part') === `${at + 1}/${count}`))
      return parts;
    throw new Error(`it is part ${part} of a record whose other parts are not all stored`);
  }
}

async function joinValues(parts: readonly QueryRecord[]): Promise<Uint8Array> {
  return new Uint8Array(await new Blob(parts.map(({ valueBytes }) => valueBytes?.slice() ?? '')).arrayBuffer());
}
