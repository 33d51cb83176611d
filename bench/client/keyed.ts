/**
 * The keyed load: concurrent callers, like the request handlers of a web service, each await one keyed record at a
 * time.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { seededRandom } from '@fleetmq/shared';
import { valuesOf, type Workload } from '../workload.ts';
import type { Driver, Key, Sender } from './driver.ts';

export interface KeyedJob {
  /** Records go to these topics in turn. */
  readonly topics: readonly string[];
  readonly workload: Workload;
  readonly callers: number;
  /** The callers are spread over this many separate clients. */
  readonly clients: number;
}

/** A burst ends when it has reached both of these. */
export interface Burst {
  readonly seconds: number;
  readonly records: number;
}

const keyCount = 10_007;

/** How many records it takes to write to every partition. Keys select partitions at random, so each needs several. */
export function recordsToCover({ topics, workload: { partitions } }: KeyedJob): number {
  return topics.length * (partitions === 1 ? 1 : 12 * partitions);
}

/** Keeps its clients connected between bursts, so that a warm-up and a measurement use the same ones. */
export class KeyedCallers implements AsyncDisposable {
  readonly #job: KeyedJob;
  readonly #senders: readonly Sender[];
  readonly #keys: readonly Key[];
  readonly #values: readonly Buffer[];
  #sent = 0;

  private constructor(job: KeyedJob, senders: readonly Sender[]) {
    const random = seededRandom(keyCount);
    this.#job = job;
    this.#senders = senders;
    this.#values = valuesOf(job.workload);
    this.#keys = Array.from({ length: keyCount }, (_, index) => ({
      text: `key-${index}`,
      partition: Math.floor(random.next() * job.workload.partitions),
    }));
  }

  static async open(driver: Pick<Driver, 'openSender'>, job: KeyedJob): Promise<KeyedCallers> {
    const senders: Sender[] = [];
    while (senders.length < job.clients) senders.push(await driver.openSender(job.workload));
    return new KeyedCallers(job, senders);
  }

  /** Returns the burst's actual length, up to its last acknowledgment. Rejects if a record fails. */
  async run({ seconds, records }: Burst): Promise<Burst> {
    const { topics, callers } = this.#job;
    const [startMs, first] = [performance.now(), this.#sent];
    const call = async (sender: Sender): Promise<void> => {
      while (performance.now() < startMs + seconds * 1000 || this.#sent < first + records) {
        const index = this.#sent++;
        await sender.send(pick(topics, index), pick(this.#keys, index), pick(this.#values, index));
      }
    };
    await Promise.all(Array.from({ length: callers }, (_, caller) => call(pick(this.#senders, caller))));
    return { seconds: (performance.now() - startMs) / 1000, records: this.#sent - first };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#senders.map((sender) => sender[Symbol.asyncDispose]()));
  }
}

function pick<Item>(ring: readonly Item[], index: number): Item {
  return ring[index % ring.length] as Item;
}

/** Auto-pipelining for clients that lack it: the items of one turn of the event loop share one call of `write`. */
export function batchPerTurn<Item>(write: (items: Item[]) => Promise<unknown>): (item: Item) => Promise<unknown> {
  let items: Item[] = [];
  let written: Promise<unknown>;
  const flush = (): Promise<unknown> => {
    const batch = items;
    items = [];
    return write(batch);
  };
  return (item) => {
    if (items.push(item) === 1) written = nextTurn().then(flush);
    return written;
  };
}
