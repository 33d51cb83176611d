/** The public types of `client.work()`. */
import type { RunningJob } from '../job.ts';
import type { QueueOptions } from '../queue.ts';

/** Selects the queues of `client.work()`, which all have the same codecs. */
export interface QueuePrefixOptions<Key = string, Value = Uint8Array, Result = unknown, Chunk = string>
  extends Omit<QueueOptions<Key, Value, Result, Chunk>, 'producer'> {
  /** The start of the queues' names, which must not be empty. Topics that are not queues are ignored. */
  readonly queuePrefix: string;
}

/** A job while the handler of `client.work()` runs. */
export interface PrefixJob<Key = string, Value = Uint8Array, Chunk = string | Uint8Array>
  extends RunningJob<Key, Value, Chunk> {
  /** The name of the queue that the job belongs to. */
  readonly queue: string;
}
