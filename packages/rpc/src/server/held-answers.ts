/** Ties a response's share of `AnswerMemory` to its call: it is held until the bytes are sent or the call is abandoned. */

import { type ContextKey, createContextKey } from '@connectrpc/connect';
import type { AnswerMemory, DomainError, HeldAnswer } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared/internal';
import type { MetricsRegistry } from '@fleetmq/shared/node';
import type { RawContext } from '../call/routes.ts';

/** Creates the error for a call whose unread response was evicted. */
export function notTaken(): DomainError {
  return new LimitExceeded(
    'the client is not reading its response, and other calls need the memory (see limits.answer-bytes)',
    { setting: 'limits.answer-bytes' },
  );
}

/** Creates the error for a stream whose client has stopped reading. */
export function notRead(stallMs: number): DomainError {
  return new LimitExceeded(`the client read nothing for ${stallMs} ms`, {
    setting: 'limits.stall-ms',
    remedy: 'find the client that has stopped reading',
  });
}

export type ResponseEnd = Pick<RawContext, 'giveUp' | 'onClose'>;

/** Set by Connect's unary fast path, whose calls have no `onClose`, for a handler that must account for a large response. */
export const responseEndKey: ContextKey<(() => ResponseEnd) | undefined> = createContextKey<
  (() => ResponseEnd) | undefined
>(undefined, { description: 'responseEnd' });

/** Holds a unary response's memory until its stream closes. A bridged call has already copied the bytes. */
export function holdUntilLeft(held: HeldAnswer, call: ResponseEnd): void {
  if (call.onClose === undefined) {
    held.release();
    return;
  }
  held.watch(() => call.giveUp?.(notTaken()));
  call.onClose((wasReset) => (wasReset ? held.drop() : held.release()));
}

/** Registers the metrics of unread responses. `prefix` is the process's metric prefix, such as `fleetmq_broker`. */
export function observeAnswers(
  metrics: MetricsRegistry,
  prefix: string,
  answers: Pick<AnswerMemory, 'bytes' | 'givenUp'>,
): void {
  metrics.observed(
    { name: `${prefix}_answer_bytes`, help: 'Bytes of responses that clients have not read yet.' },
    () => answers.bytes,
  );
  metrics.observedCounter(
    { name: `${prefix}_answers_given_up`, help: 'Calls that were reset because the client did not read the response.' },
    () => answers.givenUp,
  );
}
