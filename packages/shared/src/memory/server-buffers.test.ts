import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openServerBuffers } from './server-buffers.ts';

test('an idle buffer is freed by the second timer, and none runs without idle buffers or after closing', () => {
  const pending = new Set();
  const after = (_, callback) => {
    pending.add(callback);
    return { cancel: () => pending.delete(callback) };
  };
  const fire = () => {
    const [callback] = pending;
    pending.delete(callback);
    callback();
  };
  const stack = new DisposableStack();
  const pool = openServerBuffers({}, { after }, stack);
  const [first, second, third] = [1, 2, 3].map(() => pool.take(65_536));
  assert.equal(pending.size, 0);
  first.release();
  fire();
  assert.equal(pool.idleBytes, 65_536);
  fire();
  assert.deepEqual([pool.idleBytes, pending.size], [0, 0]);
  second.release();
  stack.dispose();
  third.release();
  assert.equal(pending.size, 0);
});

test('a large buffer that the pool cannot keep is freed by its last release', () => {
  using stack = new DisposableStack();
  const pool = openServerBuffers({ idleBytesMax: 0 }, {}, stack);
  const [large, ordinary] = [15, 1].map((mebibytes) => pool.take(mebibytes * 2 ** 20));
  large.retain();
  large.release();
  assert.equal(large.bytes.length, 15 * 2 ** 20);
  large.release();
  ordinary.release();
  assert.deepEqual([large.bytes.length, ordinary.bytes.length], [0, 2 ** 20]);
});
