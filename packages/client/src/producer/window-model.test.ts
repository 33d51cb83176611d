/** Randomized tests of the producer's window against a model of a broker's log. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, type ErrorName, errorCatalogue, seededRandom } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { finalError, InFlightWindow, type WindowEntry } from './window.ts';

/** Models a broker's rules for one partition, with the producer state table of KIP-98. */
class ModelLog {
  readonly records: number[] = [];
  readonly #producers = new Map<bigint, { next: number; recent: { sequence: number; count: number }[] }>();
  #newest = 0n;

  append(identity: bigint, sequence: number, values: readonly number[]): ErrorName | undefined {
    if (identity < this.#newest) return 'PRODUCER_FENCED';
    const state = this.#producers.get(identity);
    const isRepeated = state?.recent.some((batch) => batch.sequence === sequence && batch.count === values.length);
    if (isRepeated === true) return undefined;
    if (state === undefined && sequence !== 0) return 'UNKNOWN_PRODUCER';
    if (state !== undefined && state.next !== sequence) return 'OUT_OF_ORDER_SEQUENCE';
    const known = state ?? { next: 0, recent: [] };
    known.next = sequence + values.length;
    known.recent.push({ sequence, count: values.length });
    if (known.recent.length > 5) known.recent.shift();
    this.#producers.set(identity, known);
    this.#newest = identity;
    this.records.push(...values);
    return undefined;
  }
}

test('under any faults, acknowledged records are in the log once and in order, and rejected ones are absent', async () => {
  await fc.assert(
    fc.property(fc.integer(), fc.integer({ min: 1, max: 5 }), fc.integer({ min: 0, max: 60 }), (seed, size, faults) => {
      runModel(seed, size, faults / 100);
    }),
    { numRuns: 500 },
  );
});

/**
 * Runs one random scenario. Requests arrive in any order, even after they have timed out, and may be lost, delayed or
 * rejected. Batches may expire or be split.
 */
function runModel(seed: number, maxInFlight: number, faultRate: number): void {
  const random = seededRandom(seed);
  const window = new InFlightWindow<number[]>({ maxInFlight, idempotent: true });
  const log = new ModelLog();
  const acknowledged = new Set<number>();
  const refused = new Set<number>();
  const unknown = new Set<number>();
  const requests: { entry: WindowEntry<number[]>; identity: bigint; sequence: number }[] = [];
  const late: typeof requests = [];
  let identity = 0n;
  let next = 0;
  const reject = (entry: WindowEntry<number[]>): void => {
    const told = finalError(entry, entry.lastError as DomainError);
    for (const value of entry.batch) (told.code === 'TIMEOUT' ? unknown : refused).add(value);
  };
  const send = (entry: WindowEntry<number[]>): void => {
    requests.push({ entry, identity: entry.identity?.producerId as bigint, sequence: entry.baseSequence });
  };
  const step = (isCalm: boolean): void => {
    if (window.needsIdentity) window.adopt({ producerId: ++identity, producerEpoch: 0 }).forEach(reject);
    const retry = window.dueRetry(1000);
    if (retry !== undefined) {
      window.resend(retry);
      send(retry);
    }
    if (!isCalm && window.canTake() && random.next() < 0.7) {
      const batch = Array.from({ length: 1 + Math.floor(random.next() * 5) }, () => next++);
      send(window.take(batch, batch.length));
    }
    if (late.length > 0 && random.next() < 0.3) {
      const [held] = late.splice(Math.floor(random.next() * late.length), 1) as [(typeof requests)[number]];
      log.append(held.identity, held.sequence, held.entry.batch);
    }
    if (requests.length === 0) return;
    const [request] = requests.splice(Math.floor(random.next() * requests.length), 1) as [(typeof requests)[number]];
    const isFaulty = !isCalm && random.next() < faultRate;
    const kind = Math.floor(random.next() * 4);
    const isFinal = isFaulty && random.next() < 0.2;
    let failure: ErrorName | undefined;
    if (isFaulty && kind === 0) failure = 'NOT_ENOUGH_REPLICAS';
    else if (isFaulty && kind === 1) failure = 'RECORD_TOO_LARGE';
    else if (isFaulty && kind === 2) failure = 'TIMEOUT';
    else failure = log.append(request.identity, request.sequence, request.entry.batch);
    if (isFaulty && kind === 3 && failure === undefined) failure = 'NOT_AVAILABLE';
    if (failure === 'TIMEOUT') late.push(request);
    if (failure === undefined) {
      window.succeed(request.entry);
      for (const value of request.entry.batch) acknowledged.add(value);
      return;
    }
    const told = new DomainError(failure, failure, { retriable: errorCatalogue[failure].retriable });
    const { batch } = request.entry;
    if (failure === 'RECORD_TOO_LARGE' && batch.length > 1) {
      const cut = 1 + Math.floor(random.next() * (batch.length - 1));
      window.halve(request.entry, [batch.slice(0, cut), batch.slice(cut)], cut, told);
      return;
    }
    if (window.fail(request.entry, told, { retryAtMs: 0, isFinal })) reject(request.entry);
  };
  for (let i = 0; i < 150; i++) step(false);
  for (let i = 0; i < 500 && window.size > 0; i++) step(true);
  assert.equal(window.size, 0, 'everything is settled once faults have ended');
  assert.deepEqual(
    log.records,
    log.records.toSorted((a, b) => a - b).filter((value, i, all) => value !== all[i - 1]),
  );
  for (const value of acknowledged) assert.ok(log.records.includes(value), `${value} is acknowledged and missing`);
  for (const value of refused) assert.ok(!log.records.includes(value), `${value} is refused and there`);
  assert.equal(acknowledged.size + refused.size + unknown.size, next);
}
