/**
 * A gateway's memory for messages in flight. The transports count every response here. A read's size is unknown until the broker
 * returns it, so a read whose result does not fit frees it, waits for that much memory, and reads again.
 */

import type { RawContext, RawMessage } from '@fleetmq/rpc';
import { discardMessage, sizeOf, uncountedBytesMax } from '@fleetmq/rpc';
import { isScoped } from '@fleetmq/security';
import { rightsOf } from '@fleetmq/security/gate';
import type { Clock, Timers } from '@fleetmq/shared';
import { type Claim, type LimitLog, type MemoryBudget, type MemoryUseName, MessageBudget } from '@fleetmq/shared';
import { collectIfScarce } from '@fleetmq/shared/node';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import type { GatewayConfig } from '../config.ts';
import type { FetchBounds } from '../wire/fetch.ts';

type Caller = Pick<RawContext, 'connection' | 'values'>;

interface BudgetsOptions {
  readonly limits: Pick<GatewayConfig['limits'], 'answer-bytes' | 'answer-patience-ms'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly limitLog: LimitLog;
  readonly memoryBudget: MemoryBudget;
}

/** How `readWithin` measures and frees what it has read. */
interface Measure<Result> {
  sizeOf(result: Result): number;
  free(result: Result): void;
}

const mebibyte = 2 ** 20;
/** A batch's claim has no recipient, and lapses after twice this, so that a slow client delays the others only briefly. */
const batchPatienceMs = 2_500;
/** Cursors and timestamps can make a response slightly longer when it is read again. */
const slackBytes = 1_024;
const responses: Measure<RawMessage> = { sizeOf, free: discardMessage };

export class Budgets {
  /** For the responses to backends. */
  readonly general: MessageBudget;
  /** For the large batches that are being uploaded, converted or searched. Unread responses must not hold those up. */
  readonly batches: MessageBudget;
  /** For the responses to scoped tokens, so that slow visitors take nothing from backends. */
  readonly #scoped: MessageBudget;

  constructor({ limits, clock, timers, limitLog, memoryBudget }: BudgetsOptions) {
    const forResponses = (name: string, use: MemoryUseName): MessageBudget =>
      new MessageBudget({
        bytesMax: limits['answer-bytes'],
        patienceMs: limits['answer-patience-ms'],
        spare: { memoryBudget, use },
        clock,
        timers,
        onWait: () =>
          limitLog.warn(
            `reads are waiting, because the gateway's ${name} is full of unread responses (see limits.answer-bytes)`,
          ),
        onEvict: () =>
          limitLog.warn(
            `calls that are not being read are reset, because the gateway's ${name} is full (see limits.answer-bytes)`,
          ),
      });
    this.general = forResponses('response buffer', 'backend-responses');
    this.#scoped = forResponses('response buffer for scoped tokens', 'scoped-responses');
    this.batches = new MessageBudget({
      bytesMax: scaleToMemory(96 * mebibyte, 24 * mebibyte),
      patienceMs: batchPatienceMs,
      clock,
      timers,
      onWait: () =>
        limitLog.warn(
          'large batches are waiting for each other; a memory limit of 512 MiB allows two at a time, and 2 GiB five',
        ),
    });
  }

  /** The memory of all responses. */
  get bytes(): number {
    return this.general.bytes + this.#scoped.bytes;
  }

  get waiting(): number {
    return this.general.waiting + this.#scoped.waiting;
  }

  get evictions(): number {
    return this.general.evictions + this.#scoped.evictions;
  }

  claimFor(call: Caller): Claim {
    return this.#budgetOf(call).claim(call.connection);
  }

  /** Lowers the size of a read to the allowance of the call's connection. */
  boundsFor(call: Caller, bounds: FetchBounds): FetchBounds {
    return { ...bounds, bytesMax: Math.min(bounds.bytesMax, this.#budgetOf(call).allowanceOf(call.connection)) };
  }

  /** Returns the size of a page of `History`, whose request cannot name one. */
  pageBytesFor(call: Caller, { bytesMax, bytesDefault }: FetchBounds): number {
    return Math.min(bytesMax, bytesDefault, this.#budgetOf(call).allowanceOf(call.connection));
  }

  /** Serves a unary call that is harmless to repeat. */
  async read(call: RawContext, read: () => Promise<RawMessage>): Promise<RawMessage> {
    const claim = this.claimFor(call);
    const response = await readWithin(claim, call, read, responses);
    if (claim.bytes > 0) call.adopt(claim);
    return response;
  }

  #budgetOf(call: Caller): MessageBudget {
    return isScoped(rightsOf(call)) ? this.#scoped : this.general;
  }
}

/** Resolves with a result whose size `claim` has reserved, unless it is too small to count. While it waits, it holds nothing. */
export async function readWithin<Result>(
  claim: Claim,
  call: Pick<RawContext, 'signal'>,
  read: () => Promise<Result>,
  measure: Measure<Result>,
): Promise<Result> {
  // This is a function of its own, so that no variable keeps a result during the wait.
  const attempt = async (): Promise<{ readonly result: Result } | number> => {
    const result = await read();
    const bytes = measure.sizeOf(result);
    if (claim.reserve(bytes > uncountedBytesMax ? bytes : 0)) return { result };
    measure.free(result);
    return bytes;
  };
  try {
    for (;;) {
      const outcome = await attempt();
      if (typeof outcome !== 'number') return outcome.result;
      await claim.wait(outcome + slackBytes, call.signal);
      collectIfScarce();
    }
  } catch (error) {
    claim.release();
    throw error;
  }
}
