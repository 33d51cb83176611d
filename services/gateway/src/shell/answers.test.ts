import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerConnection } from '@fleetmq/rpc';
import { AnswerMemory, DomainError } from '@fleetmq/shared';
import { heldAnswer, heldAnswers } from './answers.ts';

const mebibyte = 1024 * 1024;
const connection: PeerConnection = { address: 'x', encrypted: false, protocol: 'http2', certificate: undefined };

test('a subscription on a stalled connection starts once the client has read some data', async () => {
  let nowMs = 0;
  const memory = new AnswerMemory({ bytesMax: 64 * mebibyte, patienceMs: 1_000, clock: { monotonicMs: () => nowMs } });
  const call = { connection, signal: new AbortController().signal, draining: new AbortController().signal };
  let reads = 0;
  async function* answers(): AsyncGenerator<Uint8Array> {
    for (;;) {
      reads++;
      yield new Uint8Array(3 * mebibyte);
    }
  }
  const first = heldAnswers(memory, call, answers(), () => assert.fail('there is room'));
  await first.next();
  nowMs += 500;
  memory.hold(1, connection)?.drop();
  let pauses = 0;
  const second = heldAnswers(memory, call, answers(), async () => {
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
  const memory = new AnswerMemory({ bytesMax: 64 * mebibyte, patienceMs: 1_000, clock: { monotonicMs: () => 0 } });
  memory.hold(3 * mebibyte, connection)?.drop();
  memory.hold(3 * mebibyte, connection);
  const abort = new AbortController();
  const call = { connection, signal: abort.signal, draining: new AbortController().signal };
  async function* answers(): AsyncGenerator<Uint8Array> {
    yield* [];
    abort.signal.throwIfAborted();
  }
  const pause = async (): Promise<void> => abort.abort(new DomainError('CANCELLED', 'the caller has left'));
  await assert.rejects(heldAnswers(memory, call, answers(), pause).next(), { code: 'CANCELLED' });
});

test('a response that exceeds the available memory on arrival is refused and freed immediately', async () => {
  const memory = new AnswerMemory({ bytesMax: 64 * mebibyte, patienceMs: 1_000, clock: { monotonicMs: () => 0 } });
  memory.hold(46 * mebibyte, {});
  const bounds = { bytesDefault: mebibyte, bytesMax: mebibyte, waitMaxMs: 0, partitionsMax: 1 };
  let releases = 0;
  const answer = { pieces: [new Uint8Array(3 * mebibyte)], release: () => void releases++ };
  const read = heldAnswer(memory, { connection }, bounds, async () => answer);
  await assert.rejects(read, { code: 'LIMIT_EXCEEDED' });
  assert.equal(releases, 1);
});
