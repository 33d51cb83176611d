/**
 * The history trial that restores a queue with parked jobs, once its pages have been evicted and the backup holds its thinned log.
 * The restored cluster evicts pages too. One job is running at the time, and has a single failure left before its last attempt.
 */
import {
  codec,
  type JobPosition,
  NonRetriableError,
  PostponeError,
  type Queue,
  type RunningJob,
} from '@fleetmq/client';
import { assert, type Random } from '@fleetmq/shared';
import { insist } from '../operations.ts';
import { limitQueues } from '../queues/limits.ts';
import { countStorage } from '../queues/storage-counts.ts';
import { ignoreErrors, neverMs } from '../queues/trials/trial.ts';
import { withoutFrames } from '../queues/workers.ts';
import { type FleetWorld, partitionName, topicName } from '../world.ts';
import { rehearseNewest } from './disasters.ts';
import { Site } from './site.ts';

/** The first job of the key is postponed, and blocks the others. */
const kinds = [
  { kind: 'reminder', delayMs: neverMs },
  { kind: 'dies' },
  { kind: 'updates' },
  { kind: 'blocked', key: 'hot' },
];
const roundCount = 3;
const finished = 'finished'.padEnd(300);
const interrupted = 'interrupted';
const rule = 'a restored queue has exactly its unfinished jobs';

export class QueueTrial {
  step = 'the original parks jobs';
  readonly #world: FleetWorld;
  readonly #sites: DisposableStack;
  readonly #random: Random;
  readonly #objects = new Map<string, Uint8Array>();
  /** The values of the parked jobs, by ID. */
  readonly #parked = new Map<string, string>();
  #finishedCount = 0;

  constructor(world: FleetWorld, sites: DisposableStack) {
    this.#world = world;
    this.#sites = sites;
    this.#random = world.random('queue restore');
    sites.use(limitQueues({ loadedBytes: 0 }));
    sites.use(countStorage(world));
  }

  async run(): Promise<void> {
    const original = await this.#open('original');
    const config = { 'segment.bytes': '4096', 'max.message.bytes': '4096' };
    await original.admin.queues.create(topicName, {
      partitions: 1,
      leaseMs: 2_000,
      replicationFactor: this.#world.seed.brokers,
      config,
    });
    const worker = queueOf(original).work(park, { concurrency: 32, ...ignoreErrors });
    for (let round = 0; round < roundCount; round++) await this.#addParked(original, round);
    if (this.#random.next() < 0.5) await original.restartCoordinator();
    this.step = 'the backup takes the thinned log as a base';
    while ((await this.#countBackedUp(original)) >= this.#finishedCount / 2) {
      await this.#addFinished(original, 8);
      await this.#world.scheduler.time.pass(2_000);
    }
    await this.#addParked(original, roundCount);
    await worker.close();
    await this.#startInterrupted(original);
    const listed = await this.#list(original);
    await original.sync();
    assert(this.#world.counts.get('jobs: evicted') > 0, 'the original has evicted no page');
    original.kill();

    this.step = 'the backup is restored';
    const restored = await this.#open('restored');
    await restored.admin.backup.restore((await restored.admin.backup.plan()).restoreId);
    const found = await this.#list(restored);
    const differing = [...listed, ...found].filter((line) => listed.has(line) !== found.has(line));
    if (differing.length > 0) return this.#world.fail('safety', rule, `only one cluster lists ${differing[0]}`);
    await this.#runParked(restored);
  }

  async #addParked(site: Site, round: number): Promise<void> {
    for (const { kind, ...options } of kinds) {
      const ids = Array.from({ length: 4 }, (_, index) => `${kind} ${round} ${index}`);
      for (const id of ids) this.#parked.set(id, kind === 'updates' ? `updated ${id}` : kind);
      await queueOf(site).addMany(ids.map((jobId) => ({ value: kind, jobId, ...options })));
      await this.#addFinished(site, 20);
    }
  }

  /** The job fails once, and its second attempt never ends. */
  async #startInterrupted(site: Site): Promise<void> {
    this.#parked.set(interrupted, interrupted);
    await queueOf(site).add(interrupted, { jobId: interrupted, attempts: 3, backoff: 100 });
    await new Promise<void>((onStarted) => {
      queueOf(site).work(({ attempt }) => {
        if (attempt === 1) throw withoutFrames(new Error('failed'));
        onStarted();
        return new Promise<void>(() => undefined);
      }, ignoreErrors);
    });
  }

  /** Then waits until only the jobs behind the key are waiting. */
  async #addFinished(site: Site, length: number): Promise<void> {
    const blockedCount = [...this.#parked.values()].filter((value) => value === 'blocked').length;
    await queueOf(site).addMany(Array.from({ length }, () => ({ value: finished })));
    this.#finishedCount += length;
    for (let isBusy = true; isBusy;) {
      await this.#world.scheduler.time.pass(500);
      const { waiting, running } = await site.admin.queues.describe(topicName);
      isBusy = running > 0 || waiting > Math.max(0, blockedCount - 1);
    }
  }

  /** Returns how many of the finished jobs a restore would have records of. */
  async #countBackedUp(site: Site): Promise<number> {
    await site.sync();
    const restored = await rehearseNewest(this.#objects, site.clusterId, this.#random);
    const frames = restored?.logs.get(partitionName({ topic: topicName, partition: 0 }))?.frames ?? [];
    return frames.flatMap(({ records }) => records).filter(({ value }) => value?.length === finished.length).length;
  }

  async #list({ admin }: Site): Promise<Set<string>> {
    const lines = new Set<string>();
    await insist(this.#world, async () => {
      for await (const { offset, state, id, attempt, dueAtMs, error, value } of admin.queues.jobs(topicName))
        lines.add(
          JSON.stringify([
            offset,
            state === 'running' ? 'waiting' : state,
            id,
            attempt,
            dueAtMs,
            error,
            new TextDecoder().decode(value ?? undefined),
          ]),
        );
    });
    return lines;
  }

  /** Adds a duplicate of every job, and then makes them all run. */
  async #runParked(site: Site): Promise<void> {
    this.step = 'the restored jobs run';
    const { queues } = site.admin;
    await queueOf(site).addMany(Array.from(this.#parked.keys(), (jobId) => ({ value: 'duplicate', jobId })));
    const jobs: JobPosition[] = [];
    for await (const job of queues.jobs(topicName, { omitRecords: true })) jobs.push(job);
    await queues.retry(topicName, jobs);
    const ran: string[] = [];
    let hasFailed = false;
    const handle = ({ id, value }: RunningJob<string, string>): void => {
      if (id === interrupted && !hasFailed) {
        hasFailed = true;
        throw withoutFrames(new Error('failed'));
      }
      ran.push(`${id}: ${value}`);
    };
    queueOf(site).work(handle, { concurrency: 32, ...ignoreErrors });
    for (let left = 1; left > 0; await this.#world.scheduler.time.pass(500)) {
      const { waiting, delayed, running, dead } = await queues.describe(topicName);
      left = waiting + delayed + running + dead;
      if (dead > 0 && (await queueOf(site).job(interrupted))?.state === 'dead')
        return this.#world.fail('safety', 'an attempt that a restore interrupts is not a failure', 'its job is dead');
    }
    const expected = Array.from(this.#parked, ([id, value]) => `${id}: ${value}`);
    const ofKey = (lines: readonly string[]): string => lines.filter((line) => line.startsWith('blocked')).join();
    if (ran.toSorted().join() !== expected.toSorted().join() || ofKey(ran) !== ofKey(expected))
      this.#world.fail('safety', 'restored jobs run once, with their IDs and values', `these ran: ${ran}`);
  }

  #open(name: string): Promise<Site> {
    return this.#sites.use(new Site(this.#world, name, this.#objects)).start();
  }
}

function queueOf({ client }: Site): Queue<string, string, string> {
  return client.queue(topicName, { value: codec.string });
}

async function park({ id, value, updateValue }: RunningJob<string, string>): Promise<void> {
  if (value === finished) return;
  if (value === 'dies') throw withoutFrames(new NonRetriableError('rejected'));
  if (value === 'updates') await updateValue(`updated ${id}`);
  throw withoutFrames(new PostponeError('postponed', { delayMs: neverMs }));
}
