import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { BulkWrites } from './bulk-writes.ts';

function start() {
  const slices = [];
  const written = [];
  const writes = new BulkWrites({ slice: () => new Promise((resolve) => slices.push(resolve)) });
  const write = (name, partition, bytes) => {
    const target = { topic: 'events', partition };
    if (writes.mustWait(target, bytes)) writes.add(target, bytes, () => written.push(name));
    else written.push(name);
  };
  return { write, written, grant: () => settle(slices.shift()()) };
}

test('a small write passes the large ones of other partitions only', async () => {
  const { write, written, grant } = start();
  write('large', 0, 100_000);
  write('second', 0, 10);
  write('elsewhere', 1, 10);
  await grant();
  write('third', 0, 10);
  assert.deepEqual(written.splice(0), ['elsewhere', 'large']);
  await grant();
  await grant();
  write('fourth', 0, 10);
  assert.deepEqual(written, ['second', 'third', 'fourth']);
});

test('beyond the limit, the oldest writes run at once', async () => {
  const { write, written, grant } = start();
  write('first', 0, 100_000);
  write('huge', 0, 2 ** 26);
  await grant();
  assert.deepEqual(written, ['first', 'huge']);
});
