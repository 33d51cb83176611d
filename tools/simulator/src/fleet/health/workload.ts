/**
 * What the "health" scenario adds to a fleet run: a client that keeps using every feature through the gateway, and compares
 * its own experience with the cluster's conditions. No fault touches its link to the gateway.
 */
import { type Client, type Condition, isDomainError } from '@fleetmq/client';
import type { Phase } from '../checks/convergence.ts';
import type { Deletions } from '../checks/deletions.ts';
import { openClient } from '../clients/open-client.ts';
import { insist } from '../operations.ts';
import { clientNumberOf, type FleetWorld } from '../world.ts';

const [topic, queue] = ['probe', 'probe-jobs'];
const partitions = [0, 1, 2];
const stallMs = 60_000;
const probeEveryMs = 4_000;
const askTimeoutMs = 6_000;
/** A refusal is reported for 30 s, and a task retries within 10 s. */
const clearedWithinMs = 45_000;

export class HealthWorkload {
  readonly #world: FleetWorld;
  readonly #hasFaults: boolean;
  readonly #client: Client;
  /** When each activity last succeeded. */
  readonly #succeededAtMs = new Map<string, number>();
  #latest: readonly Condition[] | undefined;
  #isHealed = false;

  constructor(world: FleetWorld, { hasFaults }: { readonly hasFaults: boolean }) {
    this.#world = world;
    this.#hasFaults = hasFaults;
    this.#client = openClient(world, clientNumberOf('prober'), true);
  }

  async prepare(deletions: Deletions): Promise<void> {
    deletions.asked({ topic: queue, partition: 0 }, Number.POSITIVE_INFINITY);
    const { replicationFactor, minInsyncReplicas } = this.#world.seed;
    const { admin } = this.#client;
    const config = { 'min.insync.replicas': String(minInsyncReplicas) };
    await admin.topics.create(topic, { partitions: partitions.length, replicationFactor, config });
    await admin.queues.create(queue, { partitions: 1, replicationFactor });
    await admin.queues.describe(queue);
  }

  start(): void {
    const client = this.#client;
    const bounds = { timeoutMs: 10_000 };
    for (const partition of partitions) {
      const producer = client.producer({ deliveryTimeoutMs: bounds.timeoutMs });
      this.#repeat(`writing partition ${partition}`, () => producer.send(topic, 'a', { partition }));
      this.#repeat(`finding the end of partition ${partition}`, () =>
        client.admin.listOffsets([{ topic, partition }], 'latest', { ...bounds, isolation: 'uncommitted' }),
      );
    }
    this.#repeat('changing a setting', () =>
      client.admin.topics.configure(topic, { config: { 'retention.ms': String(1e9 + this.#nowMs) }, ...bounds }),
    );
    this.#repeat('storing an offset', async () => {
      const options = { partitions: [{ topic, partition: 0 }], ...bounds };
      const [{ error } = {}] = await client.admin.groups.reset('prober', 'latest', options);
      if (error !== undefined) throw error;
    });
    const transactor = client.transactionalProducer({ transactionalId: 'prober', transactionTimeoutMs: 10_000 });
    this.#repeat('committing a transaction', () =>
      transactor.transaction((each) => each.send(partitions.map((partition) => ({ topic, partition, value: 'a' })))),
    );
    const jobs = client.queue(queue);
    this.#repeat('adding a job', () => jobs.add('a'));
    this.#succeededAtMs.set('running a job', this.#nowMs);
    jobs.work(() => void this.#succeededAtMs.set('running a job', this.#nowMs), { onError: () => undefined });
    if (!this.#hasFaults) this.#world.counts.add('fault: none, on purpose');
    void this.#watch();
  }

  rest(): void {
    this.#isHealed = true;
  }

  /** `elapsedMs` is the time since the faults ended. A lost partition rightly keeps its conditions. */
  clearedPhase(elapsedMs: number, lost: ReadonlySet<string>): Phase {
    return {
      name: 'healing ends every unhealthy condition',
      withinMs: elapsedMs + clearedWithinMs,
      begin: () => {
        this.#latest = undefined;
      },
      wants: () => {
        if (lost.size > 0) return undefined;
        if (this.#latest === undefined) return 'the conditions have not been read';
        return this.#latest.find(({ unhealthy }) => unhealthy)?.message;
      },
    };
  }

  get #nowMs(): number {
    return Math.floor(this.#world.scheduler.time.nowMs);
  }

  #repeat(activity: string, work: () => Promise<unknown>): void {
    const world = this.#world;
    this.#succeededAtMs.set(activity, this.#nowMs);
    const run = async (): Promise<void> => {
      while (!this.#isHealed && world.failure === undefined) {
        await insist(world, async () => this.#isHealed || work());
        this.#succeededAtMs.set(activity, this.#nowMs);
        await world.scheduler.time.pass(probeEveryMs);
      }
    };
    void run();
  }

  async #watch(): Promise<void> {
    const world = this.#world;
    while (world.failure === undefined) {
      await world.scheduler.time.pass(probeEveryMs);
      const stalled = this.#stalled();
      try {
        this.#latest = await this.#client.admin.conditions({ timeoutMs: askTimeoutMs });
      } catch (error) {
        if (!isDomainError(error)) throw error;
        return world.fail('liveness', 'the conditions can always be read', error.message);
      }
      // An activity may have resumed while the conditions were being read.
      this.#judge(
        this.#latest,
        this.#stalled().filter((activity) => stalled.includes(activity)),
      );
    }
  }

  #stalled(): string[] {
    if (this.#isHealed) return [];
    return [...this.#succeededAtMs].filter(([, atMs]) => this.#nowMs - atMs >= stallMs).map(([activity]) => activity);
  }

  #judge(conditions: readonly Condition[], stalled: readonly string[]): void {
    const world = this.#world;
    const errors = conditions.filter(({ severity }) => severity === 'error');
    world.counts.add('conditions: readings');
    for (const { code } of conditions) world.counts.add(`conditions: ${code}`);
    if (stalled.length > 0) world.counts.add('conditions: readings during a stall');
    const alarm = conditions.find(({ code }) => code === 'DATA_DIRECTORY_LOST' || code.startsWith('FILE_'));
    if (alarm !== undefined) world.fail('safety', 'only a deleted file is reported as one', alarm.message);
    if (!this.#hasFaults && errors.length > 0)
      world.fail('safety', 'a healthy run has no error', errors.map(({ message }) => message).join('; '));
    if (stalled.length > 0 && errors.length === 0) {
      const text = `${stalled.join(', ')}; the conditions are [${conditions.map(({ code }) => code)}]`;
      world.fail('liveness', 'a stall of 60 s has an error', text);
    }
  }
}
