/**
 * Limits the total memory of responses that clients have not read yet. A response's size is unknown until the broker
 * returns it, so capacity is checked twice: before the fetch, to avoid wasted work, and again with the response.
 */

import { holdUntilLeft, notTaken, type RawContext, type RawMessage } from '@fleetmq/rpc';
import { type OnLeft, readAtKey, responseEndKey, sizeOf } from '@fleetmq/rpc/internal';
import { rightsOf } from '@fleetmq/security/gate';
import { isScoped } from '@fleetmq/security/internal';
import {
  AnswerMemory,
  type AnswerMemoryOptions,
  type DomainError,
  type HeldAnswer,
  type Timers,
} from '@fleetmq/shared';
import { type LimitLog, ordinaryBufferBytesMax, type Relay, relaying } from '@fleetmq/shared/internal';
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
  // A few responses with a large record, waiting in their sockets, would otherwise fill a small process.
  const end = sizeOf(answer) > ordinaryBufferBytesMax ? call.values.get(responseEndKey)?.() : undefined;
  holdUntilLeft(hold(memory, call, answer) ?? refuse(answer, noRoom()), end ?? call);
  return answer;
}

/** A subscription polls for capacity for its first response, backing off from the first interval to the second. */
const [looksFromMs, looksToMs] = [100, 500];
/** A stream holds one response at a time, and one of this size costs less than the stream itself. */
const uncountedBytes = 2_048;

type StreamCall = AnswerCall & Pick<RawContext, 'draining' | 'signal'>;
/** Sleeps, and resolves early when the call ends. */
type Pause = (ms: number, signal: AbortSignal) => Promise<void>;

/** Accounts for the responses of one stream. */
export class StreamAnswers {
  readonly #budget: Budget;
  readonly #call: StreamCall;

  constructor(budgets: Answers, call: StreamCall) {
    this.#budget = budgets.budgetOf(call);
    this.#call = call;
  }

  /** A subscription reads nothing before this has resolved, so that many on a stalled connection cost little. */
  async awaitCapacity(pause: Pause): Promise<void> {
    const { connection, signal, draining } = this.#call;
    let pauseMs = looksFromMs;
    while (this.#budget.memory.roomFor(connection) === 0 && !signal.aborted && !draining.aborted) {
      await pause(pauseMs, signal);
      pauseMs = Math.min(looksToMs, 2 * pauseMs);
    }
  }

  /**
   * Calls `send` once the response is accounted for, which is at once unless memory is short. It counts until `onLeft` is called.
   * The promise rejects with LIMIT_EXCEEDED if it cannot wait for memory either.
   */
  send<Sent>(answer: RawMessage, send: (onLeft?: OnLeft) => Sent): Sent | Promise<Awaited<Sent>> {
    if (sizeOf(answer) <= uncountedBytes) return send();
    const held = hold(this.#budget.memory, this.#call, answer);
    return held === undefined ? this.#sendLater(answer, send) : send(this.#watch(held));
  }

  async #sendLater<Sent>(answer: RawMessage, send: (onLeft: OnLeft) => Sent): Promise<Awaited<Sent>> {
    const { queue, noRoom } = this.#budget;
    const held = await queue.wait(answer, this.#call.connection, this.#call.signal);
    return await send(this.#watch(held ?? refuse(answer, noRoom())));
  }

  #watch(held: HeldAnswer): OnLeft {
    held.watch(() => this.#call.giveUp?.(notTaken()), this.#call.values.get(readAtKey));
    return (wasSent) => (wasSent ? held.release() : held.drop());
  }
}

/** A subscription, whose `next` returns undefined at its end. */
export type AnswerSource = { next(): Promise<RawMessage | undefined> } & (Disposable | AsyncDisposable);

/** Accounts for each response of a subscription until the next one is requested. */
export function heldAnswers(
  budgets: Answers,
  call: StreamCall,
  open: () => Promise<AnswerSource>,
  pause: Pause,
): AsyncIterableIterator<RawMessage> {
  return relaying((relay) => relayHeld(relay, new StreamAnswers(budgets, call), open, pause));
}

async function* relayHeld(
  relay: Relay<RawMessage>,
  answers: StreamAnswers,
  open: () => Promise<AnswerSource>,
  pause: Pause,
): AsyncGenerator<undefined> {
  await answers.awaitCapacity(pause);
  await using source = await open();
  let onLeft: OnLeft | undefined;
  const next = async (): Promise<IteratorResult<RawMessage>> => {
    onLeft?.(true);
    const answer = await source.next();
    if (answer === undefined) return { done: true, value: undefined };
    const accounted = answers.send(answer, (callback) => callback);
    onLeft = accounted instanceof Promise ? await accounted : accounted;
    return { done: false, value: answer };
  };
  try {
    yield* relay({ next });
  } finally {
    onLeft?.(false);
  }
}

function hold(memory: AnswerMemory, { connection }: AnswerCall, answer: RawMessage): HeldAnswer | undefined {
  memory.roomFor(connection);
  return memory.hold(sizeOf(answer), connection);
}

function refuse(answer: RawMessage, error: DomainError): never {
  if ('release' in answer) answer.release();
  throw error;
}
