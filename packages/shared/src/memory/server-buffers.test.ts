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
