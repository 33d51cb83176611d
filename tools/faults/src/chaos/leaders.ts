/**
 * Records the leader of each term, by polling every controller five times per second and by reading their logs
 * afterward. Two leaders in one term are a finding.
 */
import { ControllerRaftService } from '@fleetmq/gen/controller/raft';
import { apiVersion } from '@fleetmq/metadata';
import type { RpcPool } from '@fleetmq/rpc';
import { assert } from '@fleetmq/shared';
import { createClientPool, directCaller, urlOf } from './callers.ts';
import type { Cluster, Seat } from './cluster.ts';

const everyMs = 200;
const timeoutMs = 500;

/** The state that a controller reports about itself. */
export interface ControllerView {
  readonly leaderId: number;
  readonly term: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly state: string;
}

/** Maps terms to their leaders, keeping the first leader reported for each term. */
export class Terms {
  readonly #leaders = new Map<number, number>();
  /** Describes each conflicting report. */
  readonly findings: string[] = [];

  note(term: number, leaderId: number, source: string): void {
    const known = this.#leaders.get(term);
    if (known === undefined) this.#leaders.set(term, leaderId);
    else if (known !== leaderId)
      this.findings.push(`term ${term} is led by ${known}, but also by ${leaderId} according to ${source}`);
  }

  /** The number of terms that had a leader. */
  get count(): number {
    return this.#leaders.size;
  }

  /** 0 if no leader is known. */
  get newestLeader(): number {
    return this.#leaders.get(Math.max(...this.#leaders.keys())) ?? 0;
  }
}

/** Returns the fields that the Raft core logs when a node wins an election. */
function electionsIn(log: string): { readonly term: number; readonly electedId: number }[] {
  // A kill can leave a line incomplete, so the lines are not parsed as JSON.
  const matches = log.matchAll(/"term":(\d+),"electedId":(\d+)[,}]/g);
  return Array.from(matches, ([, term, electedId]) => ({ term: Number(term), electedId: Number(electedId) }));
}

export class Leaders implements AsyncDisposable {
  readonly terms: Terms = new Terms();
  readonly #cluster: Cluster;
  readonly #pool: RpcPool = createClientPool();
  readonly #timer: NodeJS.Timeout;
  readonly #asking = new Set<Seat>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#timer = setInterval(() => {
      for (const seat of cluster.seats) void this.#look(seat);
    }, everyMs);
  }

  /** The leader of the newest term that is known, if it is a member. */
  get current(): Seat | undefined {
    return this.#cluster.members.find(({ id }) => id === this.terms.newestLeader);
  }

  /** Throws if the controller does not respond. */
  async ask(seat: Seat): Promise<ControllerView> {
    const caller = directCaller(this.#pool, urlOf(seat));
    const request = { version: apiVersion };
    const answer = await caller.call(ControllerRaftService.method.getConfiguration, request, { timeoutMs });
    const { leaderId, term, appliedIndex, lastIndex, state } = answer;
    return {
      leaderId,
      term: Number(term),
      appliedIndex: Number(appliedIndex),
      lastIndex: Number(lastIndex),
      state,
    };
  }

  /** Adds the elections recorded in the controllers' logs. */
  readLogs(): void {
    const elections = this.#cluster.seats.flatMap((seat) => electionsIn(this.#cluster.readLog(seat)));
    assert(elections.length > 0, 'the controllers log their elections');
    for (const { term, electedId } of elections) this.terms.note(term, electedId, `the log of controller ${electedId}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#pool.close();
  }

  async #look(seat: Seat): Promise<void> {
    if (this.#asking.has(seat)) return;
    this.#asking.add(seat);
    try {
      const { leaderId, term } = await this.ask(seat);
      if (leaderId !== 0) this.terms.note(term, leaderId, `controller ${seat.id}`);
    } catch {
      // The controller is down, paused or isolated. The next poll tries again.
    } finally {
      this.#asking.delete(seat);
    }
  }
}
