/**
 * Limits the number and duration of a store's calls, and words their failures. A call that times out or is aborted
 * rejects at once, but keeps its slot until its work really ends, so work that cannot be cancelled never piles up.
 * The budgets never lend each other slots, because a stalled call would keep one.
 */
import { chunksOf, DomainError, Semaphore, whenAborted } from '@fleetmq/shared';
import { type Budget, ObjectFailure } from '../shell/store/object-store.ts';

export interface CallLimits {
  readonly runningMax: Readonly<Record<Budget, number>>;
  /** How long a call may wait for a slot. */
  readonly waitMs: number;
  /** How long it may then run. */
  readonly runMs: number;
}

export class StoreCalls {
  readonly #store: string;
  readonly #limits: CallLimits;
  readonly #closing = new AbortController();
  readonly #slots: Readonly<Record<Budget, Semaphore>>;

  constructor(store: string, limits: CallLimits) {
    this.#store = store;
    this.#limits = limits;
    this.#slots = { reads: new Semaphore(limits.runningMax.reads), uploads: new Semaphore(limits.runningMax.uploads) };
  }

  /** `action` completes "cannot ...". The signal of `work` aborts when the call is abandoned. */
  async run<Result>(
    action: string,
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<Result>,
    budget: Budget = 'uploads',
  ): Promise<Result> {
    const signals = [signal, this.#closing.signal];
    for (const each of signals) each.throwIfAborted();
    const { waitMs, runMs } = this.#limits;
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const abandoned = new AbortController();
    const abandon = (reason: unknown): void => {
      reject(reason);
      abandoned.abort(reason);
    };
    const expire = (ms: number, problem: string): NodeJS.Timeout =>
      setTimeout(() => abandon(this.#failure(action, `${problem} within ${ms / 1000} s`)), ms);
    let timer = expire(waitMs, 'earlier operations did not finish');
    const start = (): Promise<Result> => {
      abandoned.signal.throwIfAborted();
      clearTimeout(timer);
      timer = expire(runMs, 'the operation did not finish');
      return work(abandoned.signal);
    };
    const subscriptions = signals.map((each) => whenAborted(each, () => abandon(each.reason)));
    void this.#slots[budget].run(start, this, abandoned.signal).then(resolve, (error: Error) => {
      if (abandoned.signal.aborted) return;
      const failure = this.#failure(action, error.message);
      reject(error instanceof ObjectFailure ? new ObjectFailure(failure.message) : failure);
    });
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      for (const unsubscribe of subscriptions) unsubscribe();
    }
  }

  close(): void {
    this.#closing.abort(this.#failure('be used', 'it is closed'));
  }

  #failure(action: string, cause: string): DomainError {
    return new DomainError('BACKUP_STORE_FAILED', `backup store ${this.#store}: cannot ${action}: ${cause}`);
  }
}

/** Deletes all batches, even if some have objects that the store refuses to delete, and then throws the first refusal. */
export async function deleteInBatches(
  keys: readonly string[],
  size: number,
  deleteBatch: (keys: readonly string[]) => Promise<void>,
): Promise<void> {
  let refusal: ObjectFailure | undefined;
  for (const batch of chunksOf(keys, size)) {
    try {
      await deleteBatch(batch);
    } catch (error) {
      if (!(error instanceof ObjectFailure)) throw error;
      refusal ??= error;
    }
  }
  if (refusal !== undefined) throw refusal;
}

/** A valid key or prefix is ASCII, and cannot reach outside the store or into its hidden files. Listings omit others. */
export function isValidKey(key: string): boolean {
  return !/(^|\/)[./]|[^ -~]|\\/.test(key);
}

export function checkedKey(key: string): string {
  if (!isValidKey(key)) throw new Error('the key is not valid');
  return key;
}
