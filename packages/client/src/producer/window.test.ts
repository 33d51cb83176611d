import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, type ErrorName } from '@fleetmq/shared';
import { finalError, InFlightWindow, type WindowEntry } from './window.ts';

const later = { retryAtMs: 10, isFinal: false };
const final = { retryAtMs: 10, isFinal: true };
const next = { producerId: 2n, producerEpoch: 0 };
const error = (code: ErrorName) => new DomainError(code, code.toLowerCase());

function started(maxInFlight = 5): InFlightWindow<string> {
  const window = new InFlightWindow<string>({ maxInFlight, idempotent: true });
  window.adopt({ producerId: 1n, producerEpoch: 0 });
  return window;
}

test('sequences count records, per partition, and wrap at 2^31', () => {
  const window = started();
  assert.equal(window.take('a', 10).baseSequence, 0);
  assert.equal(window.take('b', 2 ** 31 - 15).baseSequence, 10);
  assert.equal(window.take('c', 10).baseSequence, 2 ** 31 - 5);
  assert.equal(window.take('d', 1).baseSequence, 5);
});

test('the window is full at maxInFlight, and accepts nothing without an identity', () => {
  const window = new InFlightWindow<string>({ maxInFlight: 2, idempotent: true });
  assert.equal(window.canTake(), false);
  assert.equal(window.needsIdentity, true);
  window.adopt({ producerId: 1n, producerEpoch: 0 });
  const a = window.take('a', 1);
  window.take('b', 1);
  assert.equal(window.canTake(), false);
  window.succeed(a);
  assert.equal(window.canTake(), true);
  assert.throws(() => new InFlightWindow({ maxInFlight: 6, idempotent: true }), /expected 1 to 5/);
});

test('P15: sends nothing five batches ahead of an unsettled one, whose retry the broker would not recognize', () => {
  const window = started();
  const entries = ['a', 'b', 'c', 'd', 'e'].map((name) => window.take(name, 1));
  for (const entry of entries.slice(1)) window.succeed(entry);
  assert.equal(window.size, 1);
  assert.equal(window.canTake(), false);
  window.succeed(entries[0] as Entry);
  assert.equal(window.canTake(), true);
});

test('sends no new batch while one awaits a retry, and retries one at a time from the front', () => {
  const window = started();
  const [a, b, c] = ['a', 'b', 'c'].map((name) => window.take(name, 1)) as [Entry, Entry, Entry];
  assert.equal(window.fail(b, error('NOT_LEADER'), later), false);
  assert.equal(window.canTake(), false);
  assert.equal(window.dueRetry(10), undefined, 'a and c are under way');
  window.fail(a, error('NOT_LEADER'), later);
  window.fail(c, error('NOT_LEADER'), later);
  assert.equal(window.dueRetry(9), undefined);
  assert.equal(window.dueRetry(10), a);
  window.resend(a);
  assert.equal(window.dueRetry(10), undefined);
  window.succeed(a);
  assert.equal(window.dueRetry(10), b);
});

type Entry = WindowEntry<string>;

test('a batch that overtook its predecessor waits for it', () => {
  const window = started();
  const [a, b] = [window.take('a', 3), window.take('b', 3)];
  assert.equal(window.fail(b, error('UNKNOWN_PRODUCER'), later), false);
  assert.equal(window.needsIdentity, false);
  window.succeed(a);
  assert.equal(window.dueRetry(10), b);
  assert.equal(b.baseSequence, 3);
});

test('the next batch reuses the sequence number of a rejected last batch', () => {
  const window = started();
  const a = window.take('a', 5);
  assert.equal(window.fail(a, error('RECORD_TOO_LARGE'), later), true);
  assert.equal(window.take('b', 1).baseSequence, 0);
});

test('P15: a rejected sequence number is not reused if a later, abandoned batch may still arrive', () => {
  const window = started();
  const [a, b] = [window.take('a', 1), window.take('b', 1)];
  window.fail(b, error('TIMEOUT'), final);
  window.fail(a, error('LIMIT_EXCEEDED'), final);
  assert.equal(window.needsIdentity, true, 'under the next one both are refused');
});

test('a rejected first batch breaks the identity, and the rest are renumbered once all requests return', () => {
  const window = started();
  const [a, b, c] = ['a', 'b', 'c'].map((name) => window.take(name, 2)) as [Entry, Entry, Entry];
  window.fail(a, error('RECORD_TOO_LARGE'), later);
  assert.equal(window.canTake(), false);
  assert.equal(window.needsIdentity, false, 'b and c are under way');
  window.fail(b, error('OUT_OF_ORDER_SEQUENCE'), later);
  window.fail(c, error('TIMEOUT'), later);
  assert.equal(window.needsIdentity, true);
  assert.deepEqual(window.brokenIdentity, b.identity);
  assert.deepEqual(window.adopt(next), []);
  assert.deepEqual(
    [b, c].map(({ identity, baseSequence, outcomeUnknown }) => [identity?.producerId, baseSequence, outcomeUnknown]),
    [
      [2n, 0, false],
      [2n, 2, false],
    ],
  );
  assert.equal(window.dueRetry(10), b);
});

test('a rejected middle batch breaks the identity once the earlier batches are settled', () => {
  const window = started();
  const [a, b, c] = ['a', 'b', 'c'].map((name) => window.take(name, 1)) as [Entry, Entry, Entry];
  window.fail(b, error('RECORD_TOO_LARGE'), later);
  window.fail(c, error('TIMEOUT'), later);
  assert.equal(window.needsIdentity, false, 'a is under way');
  window.succeed(a);
  assert.deepEqual(window.adopt(next), [], 'c was never stored without b');
  assert.equal(window.dueRetry(10), c);
});

test('after a batch is abandoned with an unknown outcome, the next one reveals whether the sequence is intact', () => {
  for (const wasWritten of [true, false]) {
    const window = started();
    const [a, b] = [window.take('a', 1), window.take('b', 1)];
    window.fail(b, error('NOT_LEADER'), later);
    assert.equal(window.fail(a, error('TIMEOUT'), final), true);
    assert.equal(window.dueRetry(10), b);
    window.resend(b);
    if (wasWritten) {
      window.succeed(b);
      assert.equal(window.take('c', 1).baseSequence, 2);
      continue;
    }
    assert.equal(window.fail(b, error('UNKNOWN_PRODUCER'), later), false);
    assert.deepEqual(window.adopt(next), []);
    assert.equal(window.dueRetry(10), b);
  }
});

test('P15: a batch is not renumbered if its first attempt may still arrive after an abandoned one', () => {
  const window = started();
  const [a, b] = [window.take('a', 1), window.take('b', 1)];
  window.fail(b, error('TIMEOUT'), later);
  window.fail(a, error('TIMEOUT'), final);
  window.resend(b);
  window.fail(b, error('UNKNOWN_PRODUCER'), later);
  assert.deepEqual(window.adopt(next), [b]);
  assert.equal(finalError(b, b.lastError as DomainError).code, 'TIMEOUT');
  assert.equal(window.size, 0);
});

test('when the broker has forgotten the producer, only batches that were certainly not written are resent', () => {
  const window = started();
  window.succeed(window.take('x', 1));
  const [a, b, c] = ['a', 'b', 'c'].map((name) => window.take(name, 1)) as [Entry, Entry, Entry];
  window.fail(a, error('NOT_AVAILABLE'), later);
  window.fail(b, error('NOT_LEADER'), later);
  window.fail(c, error('TIMEOUT'), later);
  window.resend(a);
  window.fail(a, error('UNKNOWN_PRODUCER'), later);
  assert.deepEqual(window.adopt(next), [a]);
  assert.deepEqual(window.entries, [b, c], 'c was never stored without b');
});

test('every error with an unknown outcome is reported as a non-retriable TIMEOUT', () => {
  for (const code of ['TIMEOUT', 'NOT_AVAILABLE', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND'] as const) {
    const window = started();
    const entry = window.take('a', 1);
    window.fail(entry, error(code), final);
    const told = finalError(entry, error(code));
    assert.deepEqual([told.code, told.retriable, told.outcomeUnknown], ['TIMEOUT', false, true]);
  }
});

test('without idempotence there are no sequence numbers, but retries are still sent one at a time', () => {
  const window = new InFlightWindow<string>({ maxInFlight: 5, idempotent: false });
  const a = window.take('a', 1);
  assert.equal(a.identity, undefined);
  window.fail(a, error('TIMEOUT'), later);
  assert.equal(window.canTake(), false);
  window.resend(a);
  assert.equal(window.fail(a, error('OUT_OF_ORDER_SEQUENCE'), later), true);
});

test('the halves of an oversized batch share its sequence numbers, and later batches keep theirs', () => {
  const window = started();
  const [a, b] = [window.take('abc', 3), window.take('d', 1)];
  window.halve(a, ['a', 'bc'], 1, error('NOT_AVAILABLE'));
  assert.equal(window.dueRetry(10), undefined, 'd is under way');
  window.fail(b, error('OUT_OF_ORDER_SEQUENCE'), later);
  const sent: [string, number, number][] = [];
  for (let next = window.dueRetry(10); next !== undefined; next = window.dueRetry(10)) {
    window.resend(next);
    if (next.batch === 'bc') {
      window.halve(next, ['b', 'c'], 1, error('NOT_AVAILABLE'));
      continue;
    }
    sent.push([next.batch, next.baseSequence, next.attempts]);
    window.succeed(next);
  }
  assert.deepEqual(sent, [
    ['a', 0, 1],
    ['b', 1, 1],
    ['c', 2, 1],
    ['d', 3, 2],
  ]);
  assert.equal(window.needsIdentity, false);
  assert.equal(window.take('e', 1).baseSequence, 4);
});

test('a permanently rejected half breaks the identity for later batches, including the other half', () => {
  const window = started();
  const [a, b] = [window.take('aa', 2), window.take('b', 1)];
  window.fail(b, error('RECORD_TOO_LARGE'), later);
  window.halve(a, ['a1', 'a2'], 1, error('NOT_AVAILABLE'));
  const [first, second] = [...window.entries] as [Entry, Entry];
  window.resend(first);
  window.fail(first, error('RECORD_TOO_LARGE'), later);
  assert.equal(window.needsIdentity, true);
  assert.deepEqual(window.adopt(next), []);
  assert.deepEqual([window.dueRetry(10), second.baseSequence], [second, 0]);
});

test('the halves of a batch that may have been written are not resent after a sequence error', () => {
  const window = started();
  const a = window.take('aa', 2);
  window.fail(a, error('TIMEOUT'), later);
  window.resend(a);
  window.halve(a, ['a1', 'a2'], 1, error('NOT_AVAILABLE'));
  const [first] = [...window.entries] as [Entry];
  window.resend(first);
  window.fail(first, error('OUT_OF_ORDER_SEQUENCE'), later);
  assert.deepEqual(
    window.adopt(next).map(({ batch }) => batch),
    ['a1', 'a2'],
  );
});
