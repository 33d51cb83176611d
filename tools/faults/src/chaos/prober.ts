/**
 * Measures when metadata changes are possible. Every 50 ms it sends one to each controller, over its own connections,
 * and records which are acknowledged. It changes a topic that nothing else uses, so that its unfinished calls affect no
 * history.
 */
import { AdminService } from '@fleetmq/gen/controller/admin';
import { apiVersion } from '@fleetmq/metadata';
import type { RpcPool } from '@fleetmq/rpc';
import { seededRandom } from '@fleetmq/shared';
import { hangMs } from '../hang-limit.ts';
import { createClientPool, directCaller, followingCaller, urlOf } from './callers.ts';
import type { Cluster, Seat } from './cluster.ts';

const everyMs = 50;
const timeoutMs = 1_000;
const topic = 'probe';

export interface Acknowledgment {
  readonly seat: Seat;
  readonly sentMs: number;
  readonly answeredMs: number;
}

interface Waiter {
  readonly sinceMs: number;
  readonly resolve: (acknowledgment: Acknowledgment) => void;
}

export class Prober implements AsyncDisposable {
  readonly #pool: RpcPool = createClientPool();
  readonly #waiters = new Set<Waiter>();
  readonly #timer: NodeJS.Timeout;
  #value = 1_000;
  #last: Acknowledgment | undefined;
  /** The acknowledgment times, in ascending order. */
  readonly answeredMs: number[] = [];

  private constructor(cluster: Cluster) {
    this.#timer = setInterval(() => {
      for (const seat of cluster.seats) void this.#probe(seat);
    }, everyMs);
  }

  /** Creates the probe topic and starts probing. */
  static async start(cluster: Cluster): Promise<Prober> {
    await using pool = createClientPool();
    const caller = followingCaller(pool, cluster.seats, seededRandom(1));
    const request = { version: apiVersion, name: topic, replicationFactor: 1 };
    await caller.call(AdminService.method.createTopic, request, { timeoutMs: hangMs });
    return new Prober(cluster);
  }

  /** Resolves with the first acknowledgment of a change sent after `sinceMs`, or with undefined on a timeout. */
  nextAfter(sinceMs: number, withinMs: number): Promise<Acknowledgment | undefined> {
    if (this.#last !== undefined && this.#last.sentMs > sinceMs) return Promise.resolve(this.#last);
    return new Promise((resolve) => {
      const end = (acknowledgment: Acknowledgment | undefined): void => {
        clearTimeout(timer);
        this.#waiters.delete(waiter);
        resolve(acknowledgment);
      };
      const waiter: Waiter = { sinceMs, resolve: end };
      const timer = setTimeout(() => end(undefined), withinMs);
      this.#waiters.add(waiter);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#pool.close();
  }

  async #probe(seat: Seat): Promise<void> {
    const sentMs = performance.now();
    const request = { version: apiVersion, name: topic, set: { 'retention.ms': String(this.#value++) } };
    try {
      await directCaller(this.#pool, urlOf(seat)).call(AdminService.method.alterTopicConfig, request, { timeoutMs });
    } catch {
      return; // Another controller, or a later probe, will succeed.
    }
    this.#last = { seat, sentMs, answeredMs: performance.now() };
    this.answeredMs.push(this.#last.answeredMs);
    for (const waiter of [...this.#waiters]) if (sentMs > waiter.sinceMs) waiter.resolve(this.#last);
  }
}
