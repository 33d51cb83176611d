import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createContextValues } from '@connectrpc/connect';
import type { PeerConnection } from '@fleetmq/rpc';
import { ownCallValues } from '@fleetmq/security/gate';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { LimitLog } from '@fleetmq/shared/internal';
import { nodeTimers } from '@fleetmq/shared/node';
import { Answers, heldAnswer, heldAnswers } from './answers.ts';

const mebibyte = 1024 * 1024;
const connection: PeerConnection = { address: 'x', encrypted: false, protocol: 'http2', certificate: undefined };

function create(monotonicMs: () => number) {
  const clock = { monotonicMs };
  const limitLog = new LimitLog(silentLogger, clock);
  const budgets = new Answers({ bytesMax: 64 * mebibyte, patienceMs: 1_000, clock, timers: nodeTimers, limitLog });
  return { budgets, memory: budgets.budgetOf({}).memory };
}

const sourceOf = (next) => async () => ({ next, [Symbol.dispose]: () => undefined });

test('a subscription on a stalled connection starts once the client has read some data', async () => {
  let nowMs = 0;
  const { budgets, memory } = create(() => nowMs);
  const { signal } = new AbortController();
  const call = { connection, signal, draining: signal, values: createContextValues() };
  let reads = 0;
  const answers = sourceOf(() => {
    reads++;
    return new Uint8Array(3 * mebibyte);
  });
  const first = heldAnswers(budgets, call, answers, () => assert.fail('there is room'));
  await first.next();
  nowMs += 500;
  memory.hold(1, connection)?.drop();
  let pauses = 0;
  const second = heldAnswers(budgets, call, answers, async () => {
    assert.equal(reads, 1, 'nothing is read for it');
    // The first reader requests its next response.
    if (++pauses === 3) await first.next();
  });
  await second.next();
  assert.deepEqual([pauses, reads], [3, 3]);
  assert.equal(memory.bytes, 6 * mebibyte);
  for (const each of [first, second]) await each.return(undefined);
  assert.equal(memory.bytes, 0);
});

test('a subscription that is waiting for memory ends with its call', async () => {
  const { budgets, memory } = create(() => 0);
  memory.hold(3 * mebibyte, connection)?.drop();
  memory.hold(3 * mebibyte, connection);
  const abort = new AbortController();
  const call = { connection, signal: abort.signal, draining: new AbortController().signal };
  const answers = sourceOf(() => abort.signal.throwIfAborted());
  const pause = async (): Promise<void> => abort.abort(new DomainError('CANCELLED', 'the caller has left'));
  await assert.rejects(heldAnswers(budgets, call, answers, pause).next(), { code: 'CANCELLED' });
});

test('a response that exceeds the available memory on arrival is refused and freed immediately', async () => {
  const { budgets, memory } = create(() => 0);
  memory.hold(46 * mebibyte, {});
  const bounds = { bytesDefault: mebibyte, bytesMax: mebibyte, waitMaxMs: 0, partitionsMax: 1 };
  let releases = 0;
  const answer = { pieces: [new Uint8Array(3 * mebibyte)], release: () => void releases++ };
  const read = heldAnswer(budgets, { connection }, bounds, async () => answer);
  await assert.rejects(read, { code: 'LIMIT_EXCEEDED' });
  assert.equal(releases, 1);
});

test('while scoped callers have filled their memory, their shared responses wait and a backend is served', async () => {
  const { budgets, memory } = create(() => 0);
  const stalled = memory.hold(48 * mebibyte, {});
  const { signal } = new AbortController();
  const send = (answer, values = createContextValues()) =>
    heldAnswers(
      budgets,
      { connection: {}, signal, draining: signal, values },
      sourceOf(() => answer),
      assert.fail,
    ).next();
  const shared = new Uint8Array(10 * mebibyte);
  const waiting = [send(shared), send(shared), send(shared)];
  await assert.rejects(send(shared.slice()), /scoped tokens.*limits.answer-bytes/);
  await send(shared, ownCallValues());
  stalled.release();
  await Promise.all(waiting);
  assert.deepEqual([memory.bytes, budgets.bytes], [30 * mebibyte, 40 * mebibyte]);
});
