/** The queue of the "backends" scenario: a caller that publishes jobs, three Work loops, and an observer of each job's end. */
import type { Client as Stub } from '@connectrpc/connect';
import type { Client } from '@fleetmq/client';
import type { Job, MessageService, WorkResponse } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import type { Deletions } from '../checks/deletions.ts';
import { attempt } from '../operations.ts';
import type { FleetWorld } from '../world.ts';
import type { MessageLedger } from './ledger.ts';
import type { BackendSeed } from './seed.ts';
import { plannedError, WorkLedger } from './work-ledger.ts';

const queue = 'work';
const partitions = 2;
const leaseMs = 4_000;
const callOptions = { timeoutMs: 5_000 };

type Messages = Stub<typeof MessageService>;

/** What these callers share with those of Publish and Pull. */
export interface BackendCalls {
  readonly client: Client;
  readonly ledger: MessageLedger;
  readonly call: <Response>(call: (stub: Messages) => Promise<Response>) => Promise<Response>;
  /** Always false once the faults have ended. */
  readonly happens: (probability: number) => boolean;
  readonly passUpTo: (maxMs: number) => Promise<void>;
}

/** What a worker has made of the jobs of one response. */
interface Round {
  cursor: string;
  readonly completed: Job[];
  readonly failed: { ref: string; error: string }[];
  readonly postponed: { ref: string }[];
  readonly released: string[];
}

export class WorkCallers {
  readonly #world: FleetWorld;
  readonly #seed: BackendSeed;
  readonly #calls: BackendCalls;
  readonly #ledger: WorkLedger;
  #isPublishing = true;

  constructor(world: FleetWorld, seed: BackendSeed, calls: BackendCalls) {
    this.#world = world;
    this.#seed = seed;
    this.#calls = calls;
    this.#ledger = new WorkLedger(world, calls.ledger, seed.isOrderly);
  }

  /** What has yet to happen after the faults have ended. */
  get wants(): string | undefined {
    const { size } = this.#ledger.unfinished;
    if (this.#isPublishing) return 'a Publish of jobs has not succeeded';
    return size === 0 ? undefined : `${size} jobs are not finished`;
  }

  async prepare(deletions: Deletions): Promise<void> {
    const { replicationFactor, minInsyncReplicas } = this.#world.seed;
    const config = { 'min.insync.replicas': String(minInsyncReplicas) };
    const settings = { leaseMs, attempts: 1_000, backoffMs: 100, maxBackoffMs: 100 };
    await this.#calls.client.admin.queues.create(queue, { partitions, replicationFactor, config, ...settings });
    for (let partition = 0; partition < partitions; partition++)
      deletions.asked({ topic: queue, partition }, Number.POSITIVE_INFINITY);
  }

  start(): void {
    void this.#publish();
    void this.#observe();
    for (let count = 0; count < 3; count++) void this.#restartWorker();
  }

  async #publish(): Promise<void> {
    const { call, happens, passUpTo } = this.#calls;
    for (let count = 0; happens(1); count++) {
      const messages = ['', `k${count % 5}`].map((key, index) => ({ key, text: `${count}.${index}` }));
      const request = { topic: queue, messages, idempotencyKey: `jobs ${count}` };
      const { receipts } = await call((stub) => stub.publish(request, callOptions));
      for (const [index, { partition, offset }] of receipts.entries())
        this.#ledger.unfinished.set(`${count}.${index}`, { partition, offset: Number(offset) });
      await passUpTo(2_000);
    }
    this.#isPublishing = false;
  }

  async #observe(): Promise<void> {
    const jobs = this.#calls.client.queue(queue);
    const look = async (): Promise<void> => {
      for (const [text, place] of [...this.#ledger.unfinished]) {
        const { state = 'forgotten' } = (await jobs.job(place, callOptions)) ?? {};
        if (!['waiting', 'delayed', 'running'].includes(state)) this.#ledger.finished(text);
      }
    };
    for (;;) {
      await this.#calls.passUpTo(1_000);
      await attempt(this.#world, 'work: lookups', look);
    }
  }

  async #restartWorker(): Promise<void> {
    for (;;) {
      await this.#calls.passUpTo(2_000);
      await attempt(this.#world, 'work: workers that ended', () => this.#work());
    }
  }

  /** Runs one worker until it leaves or crashes. */
  async #work(): Promise<void> {
    const { happens } = this.#calls;
    const { isOrderly } = this.#seed;
    // Without a cursor, a lost response costs a lease.
    let round = newRound(isOrderly || happens(0.5) ? (await this.#extend('')).cursor : '');
    while (!happens(0.1)) {
      const calledAtMs = this.#world.scheduler.time.nowMs;
      const response = await this.#settle(round, false);
      // The worker stops while it waits, and never sees this response.
      if (round.cursor !== '' && happens(0.05)) break;
      for (const job of response.jobs) this.#ledger.delivered(job, calledAtMs);
      if (!isOrderly && happens(0.05)) return;
      round = await this.#run(response);
    }
    await this.#settle(round, true);
  }

  async #run({ jobs, cursor }: WorkResponse): Promise<Round> {
    const { happens, passUpTo } = this.#calls;
    const round = newRound(cursor);
    if (jobs.length === 0) return round;
    const extensions = happens(0.1) ? 8 : 0;
    for (let count = 0; count < extensions; count++) {
      await passUpTo(leaseMs / 3);
      round.cursor = (await this.#extend(round.cursor)).cursor;
    }
    await passUpTo(!this.#seed.isOrderly && happens(0.1) ? 3 * leaseMs : 300);
    for (const job of jobs) {
      if (happens(0.15)) round.failed.push({ ref: job.ref, error: plannedError });
      else if (happens(0.05)) round.postponed.push({ ref: job.ref });
      else if (happens(0.08)) round.released.push(job.ref);
      else round.completed.push(job);
    }
    return round;
  }

  async #extend(cursor: string): Promise<WorkResponse> {
    const response = await this.#calls.call((stub) => stub.work({ queue, cursor, extend: true }, callOptions));
    for (const { ref } of response.lost) this.#ledger.lost(ref);
    return response;
  }

  async #settle({ completed, ...lists }: Round, leave: boolean): Promise<WorkResponse> {
    // With a longer wait, retries could outlast the lease, and list jobs as lost that their first try has settled.
    const request = { queue, maxJobs: 3, asText: true, wait: { nanos: 3e8 }, leave, ...lists };
    for (const { text } of completed) this.#ledger.succeeded(text);
    const response = await this.#calls.call((stub) => stub.work(request, callOptions));
    const lost = new Set(response.lost.map(({ ref }) => ref));
    for (const ref of lost) this.#ledger.lost(ref);
    for (const { ref, text } of completed) if (!lost.has(ref)) this.#ledger.confirmed(text);
    return response;
  }
}

function newRound(cursor: string): Round {
  return { cursor, completed: [], failed: [], postponed: [], released: [] };
}
