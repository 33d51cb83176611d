/**
 * Delivers a consumer's batches one record at a time. It is written by hand because an async generator costs several
 * promises per record. Requesting a record marks the previous one as processed, and overlapping calls of `next` are
 * served in order.
 */
import type { OpenedBatch, RecordReader } from './reader.ts';
import type { ConsumedRecord } from './record.ts';

interface BatchSource<Key, Value> {
  /** Resolves with undefined at the end. */
  next(): Promise<OpenedBatch<Key, Value> | undefined>;
  /** Called when the iteration ends, for any reason. */
  end(): Promise<void>;
}

export function recordIterator<Key, Value>(
  reader: Pick<RecordReader<Key, Value>, 'count' | 'endOf' | 'yieldIfDue'>,
  batches: BatchSource<Key, Value>,
): AsyncIterator<ConsumedRecord<Key, Value>, void, undefined> {
  type Result = IteratorResult<ConsumedRecord<Key, Value>, void>;
  let current: OpenedBatch<Key, Value> | undefined;
  let at = 0;
  /** The last call that is still pending. Later calls queue behind it, because the buffer allows one reader. */
  let waiting: Promise<unknown> | undefined;

  const takeNext = (): ConsumedRecord<Key, Value> | undefined => {
    if (current === undefined) return undefined;
    const { progress, generation } = current.buffered;
    progress.settle();
    // A seek or a pause in the middle of a batch drops the rest of it.
    if (generation !== progress.generation) return undefined;
    const record = current.records[at];
    if (record === undefined) {
      progress.deliver(reader.endOf(current), 0);
      progress.settle();
      return undefined;
    }
    at++;
    reader.count(1);
    progress.deliver(record.offset + 1);
    return record;
  };

  const leaveBatch = (): void => {
    current?.buffered.progress.letGo();
    current = undefined;
  };

  const pull = async (): Promise<Result> => {
    try {
      for (;;) {
        leaveBatch();
        const next = await batches.next();
        if (next === undefined) break;
        next.buffered.progress.hold();
        current = next;
        at = 0;
        const record = takeNext();
        if (record !== undefined) return { done: false, value: record };
      }
    } catch (error) {
      await batches.end();
      throw error;
    }
    await batches.end();
    return { done: true, value: undefined };
  };

  const advance = (): Promise<Result> => {
    const record = takeNext();
    return record === undefined ? pull() : Promise.resolve({ done: false, value: record });
  };

  return {
    next: () => {
      const turn = waiting ?? reader.yieldIfDue();
      const record = turn === undefined ? takeNext() : undefined;
      if (record !== undefined) return Promise.resolve({ done: false, value: record });
      // A commit during the yield includes the previous record.
      if (waiting === undefined) current?.buffered.progress.settle();
      const result = turn === undefined ? pull() : turn.then(advance, advance);
      const clear = (): void => {
        if (waiting === result) waiting = undefined;
      };
      waiting = result;
      result.then(clear, clear);
      return result;
    },
    return: async () => {
      leaveBatch();
      await batches.end();
      return { done: true, value: undefined };
    },
  };
}
