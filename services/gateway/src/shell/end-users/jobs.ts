/**
 * Serves end users' GetJob, AwaitJobs and DiscardJobs. Every job in a response comes from the coordinator, which applies the key grants
 * and never lets an end user wait. The waiting is done here, where it holds no call of its own.
 */

import type { DescMethod } from '@bufbuild/protobuf';
import { AwaitJobsRequestSchema, QueueService } from '@fleetmq/gen/client/queue';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { Subject } from '@fleetmq/security';
import { ownerOf } from '@fleetmq/security';
import { requireJobKeys } from '@fleetmq/security/gate';
import { queuesTopic, whenAborted } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import type { GatewayConfig } from '../../config.ts';
import { callsOf } from '../../domain/call-shares.ts';
import { decodeRequest } from '../../wire/decode-request.ts';
import type { MessageContext } from '../messages/calls.ts';
import { callCoordinator, callerOf, locationOf } from '../routing/coordinator-calls.ts';
import { budgetMs } from '../routing/leader-calls.ts';
import { CallShare } from './call-share.ts';
import { JobWatcher, type JobWatcherDeps, nameOf } from './job-watcher.ts';

const { awaitJobs, discardJobs } = QueueService.method;
const waitMaxMs = 30_000;
/** A shorter wait could end before a shared call has reported a job that had already ended. */
const longWaitMs = 10_000;
const noJobs = new Uint8Array(0);

export class EndUserJobs {
  readonly watcher: JobWatcher;
  readonly #deps: JobWatcherDeps;
  readonly #share: CallShare;
  /** The newest request with each `waiter_id`, of which every end user has its own. */
  readonly #waiters = new Map<unknown, AbortController>();
  /** The waits whose jobs are known to have the caller's keys. Repeating one costs the coordinator nothing. */
  readonly #checked = new LRUCache<string, true>({
    maxSize: 8 * 1_048_576,
    sizeCalculation: (_, name) => 100 + name.length,
  });

  constructor(deps: JobWatcherDeps, limits: GatewayConfig['limits']) {
    this.#deps = deps;
    this.#share = new CallShare(deps.upstreams, deps.limitLog, callsOf('endUserJobCalls', limits));
    this.watcher = new JobWatcher(deps, callsOf('endUserJobWaits', limits));
  }

  serve(caller: Subject, method: DescMethod, request: Uint8Array, context: MessageContext): Promise<Uint8Array> {
    const { upstreams, random } = this.#deps;
    const [queue] = callerOf(method, request);
    const forward = (): Promise<Uint8Array> => {
      requireJobKeys(context, method === discardJobs ? 'DELETE' : 'READ', queue);
      const location = locationOf(upstreams, { topic: queuesTopic, id: queue });
      return this.#share.run(caller, location, context, (left) =>
        callCoordinator(upstreams, method, request, left, random),
      );
    };
    return method === awaitJobs ? this.#await(caller, request, context, forward) : forward();
  }

  async #await(
    caller: Subject,
    request: Uint8Array,
    context: MessageContext,
    forward: () => Promise<Uint8Array>,
  ): Promise<Uint8Array> {
    const { upstreams } = this.#deps;
    const { signal, draining, deadlineMs } = context;
    const { queue, jobs, waiterId, maxWait } = decodeRequest(AwaitJobsRequestSchema, request);
    const waitMs = Math.min(durationFromProto(maxWait, 'max_wait') ?? 0, waitMaxMs, budgetMs(deadlineMs, waitMaxMs));
    const untilMs = upstreams.clock.monotonicMs() + waitMs;
    const keys = requireJobKeys(context, 'READ', queue);
    const granted = keys === 'all' ? keys : [[...keys.keys], keys.prefixes];
    const wait = JSON.stringify([upstreams.image.topicByName(queue)?.topicId, granted, jobs.map(nameOf)]);
    const replaced = new AbortController();
    const name = waiterId === '' ? replaced : JSON.stringify([ownerOf(caller), queue, waiterId]);
    this.#waiters.get(name)?.abort('replaced');
    this.#waiters.set(name, replaced);
    try {
      // An empty response proves that every job is the caller's, and has not ended.
      const response = this.#checked.delete(wait) && waitMs >= longWaitMs ? noJobs : await forward();
      const leftMs = untilMs - upstreams.clock.monotonicMs();
      if (response.length > 0 || leftMs < 1 || draining.aborted || replaced.signal.aborted) return response;
      let hasNews = false;
      await upstreams.pause(leftMs, signal, (wake) => {
        const unwatch = this.watcher.watch(queue, jobs, () => {
          hasNews = true;
          wake();
        });
        const stops = [unwatch, whenAborted(draining, wake), whenAborted(replaced.signal, wake)];
        return () => stops.map((stop) => stop());
      });
      if (hasNews) return await forward();
      this.#checked.set(wait, true);
      return noJobs;
    } finally {
      if (this.#waiters.get(name) === replaced) this.#waiters.delete(name);
    }
  }
}
