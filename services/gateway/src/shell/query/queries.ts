/**
 * The queries and subscriptions that are open at a gateway. It limits their number and their memory, meters what they
 * read, and finds a query for UpdateQuery and CloseQuery.
 */

import type { MetadataWatch } from '@fleetmq/metadata/link';
import type { RawContext } from '@fleetmq/rpc';
import { ownerOf } from '@fleetmq/security';
import { type AccessGate, callerOf, isThrottled } from '@fleetmq/security/gate';
import {
  DomainError,
  type Limit,
  LimitExceeded,
  type LimitLog,
  type MemoryBudget,
  type MemoryShare,
  memoryBudgetLimit,
  memoryBudgetText,
  type Random,
} from '@fleetmq/shared';
import type { GatewayConfig } from '../../config.ts';
import { MetadataChanges } from './metadata-changes.ts';
import type { QueryControl } from './query-control.ts';
import type { ScannerCall, ScannerDeps } from './scanner.ts';

export interface QueriesDeps extends ScannerDeps {
  readonly config: Pick<GatewayConfig, 'query' | 'limits'>;
  readonly watch: Pick<MetadataWatch, 'image' | 'onChange'>;
  readonly gate: AccessGate;
  readonly random: Random;
  readonly limitLog: LimitLog;
  readonly memoryBudget: MemoryBudget;
}

/** Disposing of the call frees its slot and cancels its reads. */
export interface OpenCall extends ScannerCall, Disposable {
  /** Reports the memory of the call's results. Throws LIMIT_EXCEEDED if it has grown past what the gateway has left. */
  hold(bytes: number): void;
  /** Returns a result that is about to be sent. While a quota delays the call, the gate takes it for a free heartbeat, so this charges it. */
  metered(result: Uint8Array): Uint8Array;
}

interface Entry {
  /** Undefined in open mode. */
  readonly owner: string | undefined;
  readonly isEndUser: boolean;
  /** Undefined for a subscription. */
  readonly control: QueryControl | undefined;
  bytes: number;
}

/** End users leave an eighth of `query.concurrent` to other callers, and each has an eighth of `query.per-user`. */
const endUserShare = { together: 7 / 8, each: 1 / 8 };
/** An idle event feed takes about 90 KiB, and one that reads large batches over 1 MiB. */
const callBytes = 512 * 1024;

export class Queries {
  readonly deps: QueriesDeps;
  readonly metadataChanges: MetadataChanges;
  readonly #entries = new Set<Entry>();
  readonly #callMemory: MemoryShare;
  readonly #resultMemory: MemoryShare;
  #bufferedBytes = 0;

  constructor(deps: QueriesDeps) {
    this.deps = deps;
    this.metadataChanges = new MetadataChanges(deps.watch);
    this.#callMemory = deps.memoryBudget.join('queries', {
      bytesMax: deps.config.query.concurrent * callBytes,
      neededBytes: () => this.count * callBytes,
    });
    this.#resultMemory = deps.memoryBudget.join('query-results', {
      bytesMax: deps.config.query['buffer-bytes'],
      neededBytes: () => this.#bufferedBytes,
    });
  }

  get count(): number {
    return this.#entries.size;
  }

  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /** A query overlaps its fetches with evaluation, unless there are enough others to keep the evaluator busy. */
  get parallelism(): number {
    // Each fetch holds up to 1 MiB, and together they should take an eighth as much as the results may.
    const fetches = Math.min(32, this.deps.config.query['buffer-bytes'] / 2 ** 23);
    return Math.min(4, Math.ceil(fetches / this.count));
  }

  /** Throws LIMIT_EXCEEDED. */
  open(context: RawContext, clientId: string, control?: QueryControl): OpenCall {
    const caller = callerOf(context);
    const entry = { owner: caller && ownerOf(caller), isEndUser: caller?.endUser !== undefined, control, bytes: 0 };
    this.#admit(entry);
    const { header, values, draining } = context;
    const ending = new AbortController();
    const signal = AbortSignal.any([context.signal, ending.signal, ...(control ? [control.closing] : [])]);
    const user = caller?.principal.slice('User:'.length) ?? 'ANONYMOUS';
    const quotaClient = { user, subject: caller?.endUser?.subject, clientId };
    const charge = (bytes: number): number => this.deps.gate.quotas.charge(quotaClient, 'consumeBytesPerSecond', bytes);
    return {
      context: { signal, header, values, draining, deadlineMs: undefined },
      clientId,
      charge,
      hold: (bytes) => this.#hold(entry, bytes),
      metered: (result) => {
        if (isThrottled(context)) charge(result.length);
        return result;
      },
      [Symbol.dispose]: () => {
        ending.abort(new DomainError('CANCELLED', 'the call has ended'));
        this.#hold(entry, 0);
        this.#entries.delete(entry);
      },
    };
  }

  /** Throws the same INVALID_REQUEST whether the query does not exist or belongs to another user. */
  find(queryId: string, context: Pick<RawContext, 'values'>): QueryControl {
    const caller = callerOf(context);
    const owner = caller && ownerOf(caller);
    for (const entry of this.#entries) {
      if (entry.control?.id === queryId && entry.owner === owner) return entry.control;
    }
    const causes = 'it has ended, or it was opened at another gateway or by another user; a page token works anywhere';
    const id = JSON.stringify(queryId.slice(0, 64));
    throw new DomainError('INVALID_REQUEST', `query ${id} is not open at this gateway: ${causes}`);
  }

  #admit(entry: Entry): void {
    const settings = this.deps.config.query;
    const { owner, isEndUser } = entry;
    const concurrent = Math.ceil(settings.concurrent * (isEndUser ? endUserShare.together : 1));
    const perUser = Math.ceil(settings['per-user'] * (isEndUser ? endUserShare.each : 1));
    if (this.count >= concurrent) {
      throw busy(`the gateway already has ${this.count} open queries and subscriptions (see query.concurrent)`, {
        setting: 'query.concurrent',
        isFull: !isEndUser,
      });
    }
    if (owner !== undefined && [...this.#entries].filter((each) => each.owner === owner).length >= perUser) {
      throw busy(`${owner} already has ${perUser} open queries and subscriptions here (see query.per-user)`, {
        setting: 'query.per-user',
      });
    }
    if (!this.#callMemory.allows((this.count + 1) * callBytes)) throw this.#overBudget('queries and event feeds');
    this.#entries.add(entry);
  }

  #hold(entry: Entry, bytes: number): void {
    if (!this.#entries.has(entry)) return;
    const growth = bytes - entry.bytes;
    const bytesMax = this.deps.config.query['buffer-bytes'];
    if (growth > 0 && this.#bufferedBytes + growth > bytesMax) {
      throw busy(`the results of the open queries need more than ${bytesMax} bytes (see query.buffer-bytes)`, {
        setting: 'query.buffer-bytes',
      });
    }
    const isLargeGrowth = growth > 0 && bytes > callBytes;
    if (isLargeGrowth && !this.#resultMemory.allows(this.#bufferedBytes + growth))
      throw this.#overBudget('query results');
    this.#bufferedBytes += growth;
    entry.bytes = bytes;
  }

  #overBudget(what: string): DomainError {
    return this.deps.limitLog.refusal(memoryBudgetText(what), { ...memoryBudgetLimit, retryAfterMs: 1_000 });
  }
}

function busy(message: string, limit: Limit): DomainError {
  return new LimitExceeded(message, { retryAfterMs: 1_000, ...limit });
}

/**
 * Ends a stream that is draining. If the caller's credentials or rights are the cause, the gate reports that instead.
 */
export function drained(): DomainError {
  return new DomainError('SHUTTING_DOWN', 'the gateway is shutting down: resume from the last token at another one');
}
