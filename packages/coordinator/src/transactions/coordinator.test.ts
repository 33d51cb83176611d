/**
 * Runs random call histories, including delayed and duplicate calls. Each epoch must have exactly one outcome, and only
 * its owner may end it.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { isDomainError } from '@fleetmq/shared';
import * as fc from 'fast-check';
import type { Decision } from '../groups/requests.ts';
import type { ProducerIdentity } from './requests.ts';
import { storedTransactions } from './testing/stored.ts';
import type { TransactionRecord } from './values.ts';

const transactionalId = 'orders';

const step = fc.record({
  kind: fc.constantFrom(
    ...(['init', 'renew', 'write', 'write', 'write', 'commit', 'commit', 'abort'] as const),
    ...(['finish', 'finish', 'settle', 'force', 'time', 'move'] as const),
  ),
  /** How many identities back the call's identity is. 0 is the latest. */
  age: fc.nat(3),
  value: fc.nat(4),
});

class History {
  readonly #stored = storedTransactions({ timeoutMs: 5_000 });
  /** Every identity that was issued, in order. */
  readonly #given: ProducerIdentity[] = [];
  /** Maps each identity to the next one that its owner received. */
  readonly #successors = new Map<string, string>();
  /** The outcome of each epoch, as reported to a caller or as decided. */
  readonly #outcomes = new Map<string, string>();
  #ids = 0n;
  #nowMs = 0;

  run({ kind, age, value }: { readonly kind: string; readonly age: number; readonly value: number }): void {
    const { live } = this.#stored;
    const identity = this.#given.at(-1 - age) ?? { producerId: 99n, producerEpoch: 0 };
    const caller = { transactionalId, ...identity };
    if (kind === 'move') this.#stored.moveOn();
    else if (kind === 'time') {
      this.#nowMs += value * 2_000;
      for (const decision of live.expire({ nowMs: this.#nowMs })) this.#stored.carryOut(decision);
    } else if (kind === 'settle') {
      for (const decision of live.settle()) this.#stored.carryOut(decision);
    } else if (kind === 'finish') live.finish(caller);
    else if (kind === 'force') this.#ask(() => live.forceAbort(transactionalId));
    else if (kind === 'init' || kind === 'renew') {
      const known = kind === 'init' ? { producerId: 0n, producerEpoch: 0 } : identity;
      const request = { transactionalId, ...known, newProducerId: ++this.#ids, timeoutMs: undefined };
      const next = this.#ask(() => live.init(request));
      this.#note(next, kind === 'renew' ? identity : undefined);
    } else if (kind === 'write') {
      const partitions = [{ topic: 'a', topicId: 'a', partition: value }];
      const code = this.#refusalOf(() => live.enlist({ ...caller, partitions, groups: [] }));
      // The latest identity, whose transaction has not been ended, may get other errors but must not be fenced.
      const isNewest = age === 0 && this.#given.length > 0 && !this.#outcomes.has(keyOf(identity));
      if (isNewest) assert.notEqual(code, 'PRODUCER_FENCED');
    } else {
      const next = this.#ask(() => live.end({ ...caller, isCommit: kind === 'commit' }));
      if (next !== undefined) this.#decided(identity, kind);
      this.#note(next, identity);
    }
    for (const { phase, producerId, producerEpoch } of this.#stored.live.producers.values()) {
      if (phase === 'committing') this.#decided({ producerId, producerEpoch }, 'commit');
      if (phase === 'aborting') this.#decided({ producerId, producerEpoch }, 'abort');
    }
  }

  #ask<Answer>(decide: () => Decision<Answer, TransactionRecord>): Answer | undefined {
    let answer: Answer | undefined;
    this.#refusalOf(() => {
      const decision = decide();
      answer = decision.answer;
      return decision;
    });
    return answer;
  }

  #refusalOf(decide: () => Decision<unknown, TransactionRecord>): string | undefined {
    try {
      this.#stored.carryOut(decide());
      return undefined;
    } catch (error) {
      assert.ok(isDomainError(error), String(error));
      return error.code;
    }
  }

  /**
   * `shown` is the identity that the request carried. A duplicate call may get its original response, however outdated
   * that is by now. Every other response must be a new identity.
   */
  #note(identity: ProducerIdentity | undefined, shown: ProducerIdentity | undefined): void {
    if (identity === undefined) return;
    const before = shown && this.#successors.get(keyOf(shown));
    if (before !== undefined) {
      assert.equal(keyOf(identity), before, 'a doubled call got another answer');
      return;
    }
    const last = this.#given.at(-1);
    if (last?.producerId === identity.producerId) {
      assert.ok(identity.producerEpoch > last.producerEpoch, 'an epoch that is not new was given out');
    }
    if (shown !== undefined) this.#successors.set(keyOf(shown), keyOf(identity));
    this.#given.push(identity);
  }

  #decided(identity: ProducerIdentity, outcome: string): void {
    const key = keyOf(identity);
    const known = this.#outcomes.get(key) ?? outcome;
    assert.equal(outcome, known, `the transaction of ${key} has two ends`);
    this.#outcomes.set(key, known);
  }
}

function keyOf({ producerId, producerEpoch }: ProducerIdentity): string {
  return `${producerId}/${producerEpoch}`;
}

/** A duplicate of epoch 0's abort reaches a new coordinator, which does not yet know that epoch 1 has ended too. */
const doubledAfterMove = (['init', 'abort', 'write', 'init', 'finish', 'abort', 'move', 'abort'] as const).map(
  (kind, index) => ({ kind, age: index === 7 ? 2 : 0, value: 0 }),
);

describe('a transaction coordinator', () => {
  test('keeps its invariants for any sequence of events', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const history = new History();
        for (const each of steps) history.run(each);
      }),
      { numRuns: 400, examples: [[doubledAfterMove]] },
    );
  });
});
