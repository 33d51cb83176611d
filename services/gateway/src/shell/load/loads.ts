/**
 * Tracks the loads at a gateway. Each call has exclusive use of a session. Between two LoadChunk calls the session
 * waits here with the start of an unfinished row, and still counts against `load.concurrent`.
 */

import { isInternalTopic, type TopicImage } from '@fleetmq/metadata';
import { callerOf, ownCallValues, rightsOf } from '@fleetmq/security/gate';
import {
  DomainError,
  LimitExceeded,
  type LimitLog,
  type MemoryBudget,
  type MemoryShare,
  memoryBudgetLimit,
  memoryBudgetText,
  runningMs,
} from '@fleetmq/shared';
import { checkSpec } from '../../domain/load/spec.ts';
import { type LoadCall, LoadSession, type SessionDeps } from './session.ts';

export interface LoadsDeps extends Omit<SessionDeps, 'ownCall'> {
  readonly limitLog: LimitLog;
  readonly memoryBudget: MemoryBudget;
}

export interface SessionLease extends Disposable {
  readonly session: LoadSession;
  /** Makes the session wait for the caller's next chunk instead of ending. */
  isKept: boolean;
}

/** A session that has waited this long may be evicted for a new load. */
const abandonedMs = 10_000;
/** The timeout of each call to a broker, including its retries. */
const brokerCallMs = 20_000;
/** An estimate. A load with the largest rows needs about 20 MiB. */
const loadBytes = 8 * 2 ** 20;

export class Loads implements Disposable {
  readonly #deps: SessionDeps;
  readonly #limitLog: LimitLog;
  readonly #memory: MemoryShare;
  readonly #stopping = new AbortController();
  /** Oldest first. */
  readonly #waiting = new Map<string, { readonly session: LoadSession; readonly sinceMs: number }>();
  #leased = 0;

  constructor(deps: LoadsDeps) {
    this.#limitLog = deps.limitLog;
    this.#memory = deps.memoryBudget.join('loads', {
      bytesMax: deps.settings.concurrent * loadBytes,
      neededBytes: () => (this.#leased + this.#waiting.size) * loadBytes,
    });
    this.#deps = {
      ...deps,
      ownCall: {
        signal: this.#stopping.signal,
        deadlineMs: brokerCallMs,
        header: () => undefined,
        values: ownCallValues(),
      },
    };
  }

  /** If `resumes` is true, the call takes over the session that the caller's previous chunk left. */
  async open(call: LoadCall, resumes: boolean): Promise<SessionLease> {
    const { upstreams, settings } = this.#deps;
    const topic = await this.#topicOf(call);
    const key = JSON.stringify([
      topic.topicId,
      call.spec.partition,
      call.spec.loadId,
      callerOf(call.context)?.principal,
    ]);
    for (const [each, { sinceMs }] of this.#waiting) {
      if (runningMs(upstreams.clock) - sinceMs > settings['idle-ms']) this.#waiting.delete(each);
    }
    const waiting = resumes ? this.#waiting.get(key) : undefined;
    if (waiting === undefined) this.#makeRoom();
    else this.#waiting.delete(key);
    const session = waiting?.session ?? new LoadSession(this.#deps, topic, call.spec);
    this.#leased++;
    const lease: SessionLease = {
      session,
      isKept: false,
      [Symbol.dispose]: () => {
        this.#leased--;
        if (!lease.isKept) return;
        this.#waiting.delete(key);
        this.#waiting.set(key, { session, sinceMs: runningMs(upstreams.clock) });
      },
    };
    return lease;
  }

  [Symbol.dispose](): void {
    this.#stopping.abort(new DomainError('SHUTTING_DOWN', 'the gateway is shutting down'));
  }

  async #topicOf({ spec, context }: LoadCall): Promise<TopicImage> {
    const { upstreams } = this.#deps;
    const target = { topic: spec.topic, partition: spec.partition ?? 0 };
    rightsOf(context).require('WRITE', 'topic', spec.topic, spec.partition);
    checkSpec(spec);
    if (isInternalTopic(spec.topic)) {
      throw new DomainError('UNAUTHORIZED', `${spec.topic} is an internal topic, which clients cannot modify`);
    }
    await upstreams.lookFor([target]);
    const location = upstreams.locate(target);
    if (location.kind === 'missing') throw location.error;
    return upstreams.image.topicByName(spec.topic) as TopicImage;
  }

  #makeRoom(): void {
    const { upstreams, settings } = this.#deps;
    const count = this.#leased + this.#waiting.size;
    const isAtLimit = count >= settings.concurrent;
    if (count === 0 || (!isAtLimit && this.#memory.allows((count + 1) * loadBytes))) return;
    const [oldest] = this.#waiting;
    if (oldest === undefined || runningMs(upstreams.clock) - oldest[1].sinceMs < abandonedMs) {
      if (!isAtLimit)
        throw this.#limitLog.refusal(memoryBudgetText('loads'), { ...memoryBudgetLimit, retryAfterMs: 500 });
      const text = `this gateway is running its limit of ${settings.concurrent} loads (see load.concurrent)`;
      throw new LimitExceeded(text, { retryAfterMs: 500, setting: 'load.concurrent' });
    }
    this.#waiting.delete(oldest[0]);
  }
}
