/**
 * Limits the total memory of responses that clients have not read yet. A response's size is unknown until the broker
 * returns it, so capacity is checked twice: before the fetch, to avoid wasted work, and again with the response.
 */

import { holdUntilLeft, messageLength, notTaken, type RawContext, type RawMessage } from '@fleetmq/rpc';
import { type AnswerMemory, DomainError, type HeldAnswer } from '@fleetmq/shared';
import type { FetchBounds } from '../wire/fetch.ts';

export type AnswerCall = Pick<RawContext, 'connection' | 'giveUp' | 'onClose'>;

/**
 * Runs a unary read, limited to `bounds.bytesMax` or the connection's allowance, whichever is lower. Throws
 * LIMIT_EXCEEDED if unread responses have filled the memory.
 */
export async function heldAnswer(
  memory: AnswerMemory,
  call: AnswerCall,
  bounds: FetchBounds,
  read: (bounds: FetchBounds) => Promise<RawMessage>,
): Promise<RawMessage> {
  const { connection } = call;
  if (memory.roomFor(connection) === 0) throw noRoom(memory);
  const answer = await read({ ...bounds, bytesMax: Math.min(bounds.bytesMax, memory.trustIn(connection)) });
  holdUntilLeft(hold(memory, call, answer), call);
  return answer;
}

/** A subscription polls for capacity for its first response, backing off from the first interval to the second. */
const [looksFromMs, looksToMs] = [100, 500];

/**
 * Accounts for each response of a subscription until the next one is requested. Nothing is read until there is capacity
 * for the first response, so many subscriptions on a stalled connection cost little. `pause` sleeps, and resolves early
 * when the call ends.
 */
export async function* heldAnswers(
  memory: AnswerMemory,
  call: AnswerCall & Pick<RawContext, 'draining' | 'signal'>,
  answers: AsyncIterable<RawMessage>,
  pause: (ms: number, signal: AbortSignal) => Promise<void>,
): AsyncGenerator<RawMessage> {
  const isOver = (): boolean => call.signal.aborted || call.draining.aborted;
  for (let pauseMs = looksFromMs; memory.roomFor(call.connection) === 0 && !isOver(); ) {
    await pause(pauseMs, call.signal);
    pauseMs = Math.min(looksToMs, 2 * pauseMs);
  }
  for await (const answer of answers) {
    const held = hold(memory, call, answer);
    held.watch(() => call.giveUp?.(notTaken()));
    try {
      yield answer;
      held.release();
    } finally {
      held.drop();
    }
  }
}

function hold(memory: AnswerMemory, { connection }: AnswerCall, answer: RawMessage): HeldAnswer {
  memory.roomFor(connection);
  const held = memory.hold(messageLength(answer), connection);
  if (held !== undefined) return held;
  if ('release' in answer) answer.release();
  throw noRoom(memory);
}

function noRoom(memory: AnswerMemory): DomainError {
  return new DomainError(
    'LIMIT_EXCEEDED',
    `the gateway's response buffer is full (${memory.bytes} bytes waiting to be read)`,
    { retryAfterMs: 100 },
  );
}
