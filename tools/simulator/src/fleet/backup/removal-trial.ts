/**
 * The history trial in which messages are erased, rows are replaced and deleted, and jobs finish, so that the backup rewrites
 * its chunks. Meanwhile brokers crash, preferably in the middle of a pass, the store fails, and topics are restored into the
 * same cluster. `removal-model.ts` judges those restores, and others from copies of the store.
 */
import { timestampMs } from '@bufbuild/protobuf/wkt';
import { Archive, listBackups } from '@fleetmq/broker/sim';
import { codec } from '@fleetmq/client';
import { assert, type Random } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { wallStartMs } from '../../process.ts';
import { insist, oneOf } from '../operations.ts';
import { ignoreErrors, neverMs } from '../queues/trials/trial.ts';
import { type FleetWorld, partitionName } from '../world.ts';
import { rehearse } from './disasters.ts';
import { framesOf } from './ledger.ts';
import { type Item, RemovalModel, removalRules, removalTopics } from './removal-model.ts';
import { Site } from './site.ts';
import { storeOf } from './store.ts';

export const removalRetentionMs = 12_000;
const faultsMs = 25_000;
/**
 * The retention, and 3 s for each of these: the lag on the disks, three rounds of compaction, the period of rewriting, a pass,
 * the next idle point and the next expiry.
 */
const statedMs = removalRetentionMs + 8 * 3_000;
const { signal } = new AbortController();

export class RemovalTrial {
  step = 'records are written and removed';
  readonly #world: FleetWorld;
  readonly #sites: DisposableStack;
  readonly #random: Random;
  readonly #model: RemovalModel;
  readonly #objects = new Map<string, Uint8Array>();
  readonly #site: Site;
  /** How many copies of chunks the brokers have sent to the store. */
  #copyCount = 0;

  constructor(world: FleetWorld, sites: DisposableStack) {
    this.#world = world;
    this.#sites = sites;
    this.#random = world.random('removal');
    this.#model = new RemovalModel(world);
    this.#site = sites.use(new Site(world, 'original', this.#objects));
  }

  async run(): Promise<void> {
    const site = await this.#site.start();
    await this.#createTopics();
    const worker = site.client.queue('jobs', { value: codec.string }).work(({ value, offset }) => {
      const item = this.#model.items.find((each) => each.value === value) as Item;
      item.offset = Number(offset);
      item.removingMs = Math.min(item.removingMs, this.#nowMs);
    }, ignoreErrors);
    await site.sync();
    site.store.start();
    const steps = [
      this.#changeMessages,
      this.#changeRows,
      this.#addJobs,
      this.#crash,
      this.#restoreTopic,
      this.#rehearse,
    ];
    await Promise.all(steps.map((step) => this.#repeat(step, faultsMs)));
    site.store.rest();
    this.step = 'the jobs finish';
    for (let left = 1; left > 0; await this.#pass(500)) {
      const { waiting, running } = await site.admin.queues.describe('jobs');
      left = waiting + running;
    }
    await worker.close();
    this.step = 'the backup catches up';
    await site.sync();
    this.step = 'restores are rehearsed';
    await this.#repeat(this.#rehearse, statedMs);
    this.#searchStore();
    site.kill();
    await this.#restoreCluster();
  }

  async #createTopics(): Promise<void> {
    const { admin, store } = this.#site;
    const options = { partitions: 1, replicationFactor: this.#world.seed.brokers, ifNotExists: true };
    const lags = { 'max.compaction.lag.ms': '3000', 'delete.retention.ms': '1000', 'retention.ms': '-1' };
    await admin.topics.create('messages', { ...options, config: { ...lags, erasable: 'true' } });
    await admin.topics.create('rows', { ...options, config: { ...lags, 'cleanup.policy': 'compact' } });
    await admin.queues.create('jobs', { ...options, leaseMs: 2_000 });
    const onSent = (key: string): void => {
      if (!key.endsWith('-r')) return;
      this.#copyCount++;
      const topic = removalTopics.find((name) => key.includes(`/${this.#site.topicIdOf(name)}-`));
      this.#world.counts.add(`removal: rewritten chunks of ${topic ?? 'other topics'}`);
    };
    store.watcher = { onSent };
  }

  async #changeMessages(): Promise<void> {
    await this.#send([this.#model.add('messages', this.#anyKey()), this.#model.add('messages', this.#anyKey())]);
    const remaining = this.#model.remaining('messages');
    const { key, offset } = oneOf(this.#random, remaining);
    const isWholeKey = this.#random.next() < 0.2;
    const erased = remaining.filter((item) => (isWholeKey ? item.key === key : item.offset === offset));
    const erase = () => this.#site.admin.erase('messages', isWholeKey ? { key } : { key, partition: 0, offset });
    await this.#remove(erased, () => insist(this.#world, erase));
  }

  /** A row that stays shares the batch. */
  async #changeRows(): Promise<void> {
    const key = this.#anyKey();
    const old = this.#model.remaining('rows').filter((item) => item.key === key);
    await this.#remove(old, () => {
      if (this.#random.next() < 0.4) return this.#site.client.producer().send({ topic: 'rows', key, value: null });
      return this.#send([key, `lasting ${this.#nowMs}`].map((each) => this.#model.add('rows', each)));
    });
  }

  async #addJobs(): Promise<void> {
    const items = [this.#model.add('jobs', ''), this.#model.add('jobs', '')];
    const jobs = items.map(({ value }) => ({ value, ...(this.#random.next() < 0.2 && { delayMs: neverMs }) }));
    await this.#site.client.queue('jobs', { value: codec.string }).addMany(jobs);
    for (const item of items) item.storedMs = this.#nowMs;
  }

  async #send(items: readonly Item[]): Promise<void> {
    const producer = this.#site.client.producer({ compression: oneOf(this.#random, ['none', 'lz4'] as const) });
    const sent = await producer.send(items.map(({ topic, key, value }) => ({ topic, key, value })));
    for (const [index, item] of items.entries()) {
      item.offset = Number(sent[index]?.offset);
      item.storedMs = this.#nowMs;
    }
  }

  async #remove(items: readonly Item[], remove: () => Promise<unknown>): Promise<void> {
    for (const item of items) item.removingMs = this.#nowMs;
    await remove();
    for (const item of items) item.removedMs = this.#nowMs;
  }

  async #crash(): Promise<void> {
    const count = this.#copyCount;
    for (let leftMs = 12_000; leftMs > 0 && this.#copyCount === count; leftMs -= 50) await this.#pass(50);
    this.#world.counts.add(`removal: restarts ${this.#copyCount > count ? 'during' : 'outside'} a pass`);
    await this.#site.restart(oneOf(this.#random, this.#site.brokers.seats).id);
  }

  /** The new topic is deleted afterwards, because it has its own copy of the records. */
  async #restoreTopic(): Promise<void> {
    const { admin } = this.#site;
    const topic = oneOf(this.#random, ['messages', 'rows'] as const);
    const as = `restored-${Math.floor(this.#nowMs)}`;
    let plan: Awaited<ReturnType<typeof admin.backup.plan>> | undefined;
    await insist(this.#world, async () => {
      plan = await admin.backup.plan({ topic, as });
    });
    if (plan === undefined || plan.problems.length > 0) return;
    const { restoreId, timeMs } = plan;
    await insist(this.#world, async () => {
      const { problems } = await admin.backup.restore(restoreId, { partial: true });
      // The plan's point may have expired before the restore could begin.
      if (problems.length > 0 && this.#nowMs > timeMs + removalRetentionMs) return;
      this.#model.judge({ topic, timeMs, startOffset: 0, records: await read(this.#site, as), cleanTimeMs: 0 });
      this.#world.counts.add('removal: concurrent restores');
    });
    await insist(this.#world, () => admin.topics.delete(as), 'TOPIC_NOT_FOUND');
    await this.#pass(3_000);
  }

  /** Restores a copy of the store to its end, its start or a time in between. */
  async #rehearse(): Promise<void> {
    const [backup] = await listBackups(new Archive(storeOf(new Map(this.#objects)), '', nodeChecksum), signal);
    assert(backup !== undefined, 'the store has lost the backup');
    const { archive, history, newest } = backup;
    const betweenMs = Math.floor(history.firstMs + this.#random.next() * (newest.timeMs - history.firstMs));
    const wantedMs = oneOf(this.#random, [undefined, history.firstMs, betweenMs]);
    const { plan, logs } = await rehearse(backup, wantedMs, this.#random);
    const { time, problems = [] } = plan.summary ?? {};
    const missing = problems.find(({ startOffset, endOffset }) => startOffset < endOffset);
    if (missing !== undefined) this.#world.fail('safety', removalRules.keeps, missing.reason);
    // Any other problem says that a partition's upload was behind or had restarted.
    if (time === undefined || problems.length > 0) return;
    const point = wantedMs === undefined ? await archive.readPoint(newest, signal) : undefined;
    for (const topic of removalTopics) {
      const { startOffset = 0, frames = [] } = logs.get(partitionName({ topic, partition: 0 })) ?? {};
      const records = frames
        .flatMap((frame) => frame.records)
        .map(({ key, value }) => [text(key), text(value)] as const);
      const { cleanTimeMs = 0 } = point?.positions.get(`${this.#site.topicIdOf(topic)}:0`) ?? {};
      this.#model.judge({ topic, timeMs: timestampMs(time), startOffset, records, cleanTimeMs });
    }
    this.#world.counts.add('removal: rehearsed restores');
  }

  #searchStore(): void {
    const removed = new Set(
      this.#model.items.flatMap(({ value, removingMs }) => (removingMs < this.#nowMs ? value : [])),
    );
    this.#world.counts.add('removal: removed records', removed.size);
    const archive = new Archive(storeOf(this.#objects), '', nodeChecksum);
    for (const [key, bytes] of this.#objects) {
      if (!/\/(chunks|tails)\//.test(key)) continue;
      const parts = archive
        .indexOf(key, bytes)
        .map(({ position, length }) => bytes.subarray(position, position + length));
      const records = parts.flatMap(framesOf).flatMap((frame) => frame.records);
      const found = records.find(({ value }) => removed.has(text(value)));
      if (found !== undefined) this.#world.fail('safety', removalRules.leaves, `${key} has ${text(found.value)}`);
    }
  }

  async #restoreCluster(): Promise<void> {
    this.step = 'the backup is restored';
    const site = await this.#sites.use(new Site(this.#world, 'restored', this.#objects)).start();
    await site.admin.backup.restore((await site.admin.backup.plan()).restoreId);
    const jobs: string[] = [];
    for await (const { value } of site.admin.queues.jobs('jobs')) jobs.push(text(value ?? undefined));
    const found = {
      messages: (await read(site, 'messages')).map(([, value]) => value),
      rows: [...new Map(await read(site, 'rows')).values()].filter((value) => value !== ''),
      jobs,
    };
    for (const topic of removalTopics) {
      const expected = this.#model.remaining(topic).map(({ value }) => value);
      if (found[topic].toSorted().join() !== expected.toSorted().join())
        this.#world.fail('safety', removalRules.equals, `it has ${found[topic]} instead of ${expected}`);
    }
  }

  async #repeat(step: () => Promise<void>, forMs: number): Promise<void> {
    const endMs = this.#nowMs + forMs;
    while (this.#nowMs < endMs) {
      await step.call(this);
      await this.#pass(2_000 * this.#random.next());
    }
  }

  #anyKey(): string {
    return oneOf(this.#random, ['ann', 'bob', 'cy', 'dee']);
  }

  get #nowMs(): number {
    return wallStartMs + this.#world.scheduler.time.nowMs;
  }

  #pass(ms: number): Promise<void> {
    return this.#world.scheduler.time.pass(ms);
  }
}

async function read({ client }: Site, topic: string): Promise<(readonly [string, string])[]> {
  const consumer = client.consumer({ topic, from: 'earliest', until: 'end', key: codec.string, value: codec.string });
  const records: [string, string][] = [];
  for await (const { key, value } of consumer) records.push([key ?? '', value ?? '']);
  return records;
}

function text(bytes: Uint8Array | undefined): string {
  return new TextDecoder().decode(bytes);
}
