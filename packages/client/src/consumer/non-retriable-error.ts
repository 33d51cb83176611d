import { recognizeAcrossCopies } from '@fleetmq/shared';

/**
 * Throw it from `eachRecord` if another attempt cannot succeed. The record then goes straight to the dead-letter topic,
 * or fails `run` if there is none. If a job's handler throws it, the job is dead at once. KafkaJS:
 * `KafkaJSNonRetriableError`.
 *
 * @example
 * if (order.amount < 0) throw new NonRetriableError(`invalid amount ${order.amount}`);
 */
export class NonRetriableError extends Error {
  override name = 'NonRetriableError';
}
recognizeAcrossCopies(NonRetriableError, 'NonRetriableError');
