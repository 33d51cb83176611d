/**
 * Limits the total memory of responses that clients have not read yet. A response's size is unknown until the broker
 * returns it, so capacity is checked twice: before the fetch, to avoid wasted work, and again with the response.
 */
import { type AnswerMemory, DomainError, type HeldAnswer } from '@fleetmq/shared';
import { holdUntilLeft, messageLength, notTaken, type RawContext, type RawMessage } from '@fleetmq/shared/runtime';
import type { FetchBounds } from '../wire/fetch.ts';

export type AnswerCall = Pick<RawContext, 'connection' | 'giveUp' | 'onClose'>;

/** A unary read of so many bytes at most, or what the caller is trusted with. LIMIT_EXCEEDED when answers of others fill the memory. */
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

/** A subscription looks whether there is room for its first answer after the first of these, and less often up to the second. */
const [looksFromMs, looksToMs] = [100, 500];

/**
 * A subscription: each answer is held until the next one is asked for. Nothing is read before there is room for the first one, so
 * that many of them on a connection that takes nothing cost little; `pause` waits, and resolves early when the call is over.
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
