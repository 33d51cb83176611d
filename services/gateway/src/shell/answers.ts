/**
 * Limits the total memory of responses that clients have not read yet. A response's size is unknown until the broker
 * returns it, so capacity is checked twice: before the fetch, to avoid wasted work, and again with the response.
 */

import { holdUntilLeft, messageLength, notTaken, type RawContext, type RawMessage } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { isScoped } from '@fleetmq/security/internal';
import {
  AnswerMemory,
  type AnswerMemoryOptions,
  type DomainError,
  type HeldAnswer,
  type Timers,
} from '@fleetmq/shared';
import type { LimitLog } from '@fleetmq/shared/internal';
import type { FetchBounds } from '../wire/fetch.ts';
import { AnswerQueue } from './answer-queue.ts';

export type AnswerCall = Pick<RawContext, 'connection' | 'giveUp' | 'onClose' | 'values'>;

interface Budget {
  readonly memory: AnswerMemory;
  readonly queue: AnswerQueue;
  readonly noRoom: () => DomainError;
}

/** Callers with scoped tokens have a budget of their own, so that slow visitors take nothing from backends. */
export class Answers {
  readonly #general: Budget;
  readonly #scoped: Budget;

  constructor(options: AnswerMemoryOptions & { readonly timers: Timers; readonly limitLog: LimitLog }) {
    const budget = (name: string): Budget => {
      const memory = new AnswerMemory(options);
      const text = `the gateway's ${name} is full of unread responses (see limits.answer-bytes)`;
      const noRoom = (): DomainError =>
        options.limitLog.refusal(text, { retryAfterMs: 100, setting: 'limits.answer-bytes' }, { bytes: memory.bytes });
      return { memory, queue: new AnswerQueue(memory, options.timers), noRoom };
    };
    this.#general = budget('response buffer');
    this.#scoped = budget('response buffer for scoped tokens');
  }

  get general(): AnswerMemory {
    return this.#general.memory;
  }

  get bytes(): number {
    return this.general.bytes + this.#scoped.memory.bytes;
  }

  get givenUp(): number {
    return this.general.givenUp + this.#scoped.memory.givenUp;
  }

  budgetOf(call: AnswerCall): Budget {
    return isScoped(rightsOf(call)) ? this.#scoped : this.#general;
  }
}

/**
 * Runs a unary read, limited to `bounds.bytesMax` or the connection's allowance, whichever is lower. Throws
 * LIMIT_EXCEEDED if unread responses have filled the memory.
 */
export async function heldAnswer(
  budgets: Answers,
  call: AnswerCall,
  bounds: FetchBounds,
  read: (bounds: FetchBounds) => Promise<RawMessage>,
): Promise<RawMessage> {
  const { connection } = call;
  const { memory, noRoom } = budgets.budgetOf(call);
  if (memory.roomFor(connection) === 0) throw noRoom();
  const answer = await read({ ...bounds, bytesMax: Math.min(bounds.bytesMax, memory.trustIn(connection)) });
  holdUntilLeft(hold(memory, call, answer) ?? refuse(answer, noRoom()), call);
  return answer;
}

/** A subscription, whose `next` returns undefined at its end. */
export type AnswerSource = { next(): Promise<RawMessage | undefined> } & (Disposable | AsyncDisposable);

/** A subscription polls for capacity for its first response, backing off from the first interval to the second. */
const [looksFromMs, looksToMs] = [100, 500];
/** A stream holds one response at a time, and one of this size costs less than the stream itself. */
const uncountedBytes = 2_048;

/**
 * Accounts for each response of a subscription until the next one is requested. Nothing is read until there is capacity
 * for the first response, so many subscriptions on a stalled connection cost little. `pause` sleeps, and resolves early
 * when the call ends.
 */
export async function* heldAnswers(
  budgets: Answers,
  call: AnswerCall & Pick<RawContext, 'draining' | 'signal'>,
  open: () => Promise<AnswerSource>,
  pause: (ms: number, signal: AbortSignal) => Promise<void>,
): AsyncGenerator<RawMessage> {
  const { memory, queue, noRoom } = budgets.budgetOf(call);
  const isOver = (): boolean => call.signal.aborted || call.draining.aborted;
  for (let pauseMs = looksFromMs; memory.roomFor(call.connection) === 0 && !isOver(); ) {
    await pause(pauseMs, call.signal);
    pauseMs = Math.min(looksToMs, 2 * pauseMs);
  }
  await using source = await open();
  for (let answer = await source.next(); answer !== undefined; answer = await source.next()) {
    if (messageLength(answer) <= uncountedBytes) {
      yield answer;
      continue;
    }
    const held =
      hold(memory, call, answer) ??
      (await queue.wait(answer, call.connection, call.signal)) ??
      refuse(answer, noRoom());
    held.watch(() => call.giveUp?.(notTaken()));
    try {
      yield answer;
      held.release();
    } finally {
      held.drop();
    }
  }
}

function hold(memory: AnswerMemory, { connection }: AnswerCall, answer: RawMessage): HeldAnswer | undefined {
  memory.roomFor(connection);
  return memory.hold(messageLength(answer), connection);
}

function refuse(answer: RawMessage, error: DomainError): never {
  if ('release' in answer) answer.release();
  throw error;
}
