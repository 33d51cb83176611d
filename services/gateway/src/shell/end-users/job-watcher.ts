/**
 * Waits for the jobs of many callers in shared AwaitJobs calls, on the gateway's own behalf. It only tells a caller when to ask
 * again, and passes on nothing that it has received.
 */

import { type JobPosition, QueueService } from '@fleetmq/gen/client/queue';
import { durationToProto } from '@fleetmq/metadata/wire';
import { ownCallValues } from '@fleetmq/security/gate';
import type { LimitLog } from '@fleetmq/shared';
import { jobsPerCallMax, type Random, randomId } from '@fleetmq/shared';
import { askCoordinator } from '../routing/coordinator-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';

export interface JobWatcherDeps {
  readonly upstreams: Upstreams;
  readonly random: Random;
  readonly limitLog: LimitLog;
}

interface Watch {
  readonly jobs: readonly JobPosition[];
  readonly names: readonly string[];
  readonly onNews: () => void;
}

/** The watches that share a call. When one joins, a second call with the same waiter ID replaces the first. */
interface Group {
  readonly queue: string;
  readonly waiterId: string;
  readonly watches: Set<Watch>;
  jobCount: number;
  /** The jobs of the newest call. */
  asked?: ReadonlySet<string>;
  onJoined?: () => void;
}

const waitMs = 3_000;
/** How often a caller asks while no shared call can wait for it. */
const pollMs = 1_000;
const own = { values: ownCallValues(), header: (): undefined => undefined, deadlineMs: 3 * waitMs };

export class JobWatcher {
  readonly #deps: JobWatcherDeps;
  readonly #groupsMax: number;
  readonly #groups = new Set<Group>();

  constructor(deps: JobWatcherDeps, callsMax: number) {
    this.#deps = deps;
    this.#groupsMax = Math.ceil(callsMax / 2);
  }

  /** Calls `onNews` when one of the jobs may have ended. Returns the function that ends the watch. */
  watch(queue: string, jobs: readonly JobPosition[], onNews: () => void): () => void {
    const names = jobs.map(nameOf);
    const open = [...this.#groups].filter(
      (each) => each.queue === queue && each.jobCount + jobs.length <= jobsPerCallMax,
    );
    // A caller that repeats its wait usually finds its jobs still in a call.
    const covering = open.find(({ asked }) => names.every((name) => asked?.has(name)));
    const known = covering ?? open[0];
    if (known === undefined && this.#groups.size >= this.#groupsMax) {
      this.#warn(queue, 'the shared calls are used up (see limits.calls-per-broker)');
      const timer = this.#deps.upstreams.timers.after(pollMs, onNews);
      return () => timer.cancel();
    }
    const group: Group = known ?? { queue, waiterId: randomId(this.#deps.random), watches: new Set(), jobCount: 0 };
    const watch = { jobs, names, onNews };
    group.watches.add(watch);
    group.jobCount += jobs.length;
    if (known === undefined) void this.#follow(group);
    else if (covering === undefined) group.onJoined?.();
    return () => {
      if (group.watches.delete(watch)) group.jobCount -= jobs.length;
    };
  }

  async #follow(group: Group): Promise<void> {
    const ending = new AbortController();
    this.#groups.add(group);
    let replaced: Promise<void> | undefined;
    while (group.watches.size > 0) {
      const joined = new Promise<void>((resolve) => {
        group.onJoined = resolve;
      });
      group.asked = new Set([...group.watches].flatMap(({ names }) => names));
      const call = this.#ask(group, ending.signal);
      // A call costs in proportion to its jobs, so a full group makes about five a second.
      const spacing = this.#deps.upstreams.pause(5 + group.jobCount / 5, ending.signal);
      await Promise.all([Promise.race([call, joined]), replaced, spacing]);
      replaced = call;
    }
    this.#groups.delete(group);
    ending.abort('idle');
  }

  /** Never rejects. After a failure, each caller gets its own error by asking. */
  async #ask({ queue, waiterId, watches }: Group, signal: AbortSignal): Promise<void> {
    const request = {
      queue,
      waiterId,
      jobs: [...watches].flatMap(({ jobs }) => jobs),
      maxWait: durationToProto(waitMs),
    };
    try {
      const response = await askCoordinator(this.#deps, QueueService.method.awaitJobs, request, { ...own, signal });
      const ended = new Set(response.jobs.map(nameOf));
      for (const { names, onNews } of ended.size > 0 ? watches : [])
        if (names.some((name) => ended.has(name))) onNews();
    } catch (error) {
      if (watches.size === 0) return;
      this.#warn(queue, (error as Error).message);
      await this.#deps.upstreams.pause(pollMs, signal);
      for (const { onNews } of watches) onNews();
    }
  }

  #warn(queue: string, reason: string): void {
    this.#deps.limitLog.warn('end users are polling for their results', { queue, reason });
  }
}

export function nameOf({ partition, offset }: Pick<JobPosition, 'partition' | 'offset'>): string {
  return `${partition}:${offset}`;
}
