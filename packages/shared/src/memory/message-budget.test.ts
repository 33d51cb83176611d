import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { HandClock } from '@fleetmq/shared/testing';
import * as fc from 'fast-check';
import { MemoryBudget } from './memory-budget.ts';
import { MessageBudget } from './message-budget.ts';

const [kib, mib] = [2 ** 10, 2 ** 20];
const never = new AbortController().signal;

/** With a `memoryBudget`, it has spare memory. */
function start(memoryBudget = undefined) {
  const time = new HandClock();
  const spare = memoryBudget && { memoryBudget, use: 'backend-responses' };
  const budget = new MessageBudget({
    bytesMax: 16 * mib,
    patienceMs: 5_000,
    spare,
    clock: time.clock,
    timers: time.timers,
  });
  const [evicted, granted] = [[], []];
  /** Reserves a response that nobody reads, unless the test moves `readAtMs`. */
  function send(name, bytes, connection = {}) {
    const claim = budget.claim(connection);
    const recipient = { readAtMs: undefined, giveUp: () => evicted.push(name) };
    claim.watch(recipient);
    return claim.reserve(bytes) ? Object.assign(claim, { recipient }) : undefined;
  }
  function wait(name, bytes, connection = {}, signal = never) {
    const claim = budget.claim(connection);
    claim.wait(bytes, signal).then(
      () => granted.push(name),
      () => granted.push(`${name} left`),
    );
    return claim;
  }
  const fill = () => ['a', 'b', 'c', 'd'].map((name) => send(name, 3 * mib));
  const pass = (ms) => settle(time.moveTo(time.clock.monotonicMs() + ms));
  return { budget, send, wait, fill, pass, evicted, granted, time };
}

test('a shared buffer counts once, and a view counts only itself', () => {
  const { budget } = start();
  const shared = new Uint8Array(5 * mib);
  const claims = Array.from({ length: 300 }, () => budget.claim({}));
  for (const claim of claims) assert.ok(claim.hold([new Uint8Array(5), shared]));
  assert.equal(budget.bytes, 5 * mib + 300 * 5);
  for (const claim of claims.slice(1)) claim.release();
  claims[0].hold([shared.subarray(0, 10 * kib)]);
  assert.equal(budget.bytes, 10 * kib);
});

test('reservations leave a quarter for small messages, and one connection takes about half', () => {
  const { budget, send } = start();
  const greedy = {};
  while (send('greedy', mib, greedy));
  assert.equal(budget.bytes, 8 * mib);
  while (send('greedy', 128 * kib, greedy));
  assert.equal(budget.bytes, 10 * mib);
  while (send('other', mib));
  assert.equal(budget.bytes, 12 * mib);
  while (send('small', 128 * kib));
  assert.equal(budget.bytes, 16 * mib);
});

test('a message that cannot wait is refused only at twice the limit, and a reserved one never', () => {
  const { budget, fill } = start();
  const [reserved] = fill();
  while (budget.claim({}).hold([new Uint8Array(mib)]));
  assert.equal(budget.bytes, 28 * mib);
  assert.ok(budget.claim({}).hold([new Uint8Array(100 * kib)]));
  assert.ok(reserved.hold([1, 2, 3, 4].map(() => new Uint8Array(3 * mib))));
  assert.equal(budget.bytes, 37 * mib + 100 * kib);
});

test('a message that cannot wait evicts sooner than one that can', async () => {
  const { budget, send, pass, evicted } = start();
  for (let count = 0; count < 28; count++) {
    const claim = budget.claim({});
    claim.watch({ giveUp: () => evicted.push(count) });
    assert.ok(claim.hold([new Uint8Array(mib)]));
  }
  await pass(1_000);
  assert.deepEqual([send('read', mib), evicted], [undefined, []]);
  assert.deepEqual([budget.claim({}).hold([new Uint8Array(mib)]), evicted], [true, [0]]);
});

test('one large message takes nothing from the others, and the next waits for it', async () => {
  const { send, wait, fill, pass, granted, evicted } = start();
  const connection = {};
  const large = send('large', 90 * mib, connection);
  send('beside it', 3 * mib, connection).release();
  const ordinary = fill();
  assert.ok(ordinary.every(Boolean));
  for (const claim of ordinary) claim.release();
  wait('next', 15 * mib);
  await pass(9_900);
  assert.ok(send('later', mib), 'a large waiter holds up no others');
  assert.deepEqual([granted, evicted], [[], []]);
  large.release(true);
  await pass(0);
  assert.deepEqual(granted, ['next']);
});

test('only a claim that needs the memory evicts, and never a message that is being read', async () => {
  const { budget, wait, fill, pass, evicted, granted } = start();
  const [slow] = fill();
  await pass(60_000);
  assert.deepEqual(evicted, []);
  slow.recipient.readAtMs = 59_500;
  wait('next', 4 * mib);
  await pass(0);
  assert.deepEqual([evicted, granted, budget.evictions], [['b', 'c'], ['next'], 2]);
});

test('a slow reader waits twice as long before it evicts', async () => {
  const { send, wait, pass, evicted, granted } = start();
  const connection = {};
  send('other', 3 * mib);
  for (const name of ['first', 'second']) send(name, 4 * mib, connection);
  wait('third', 4 * mib, connection);
  await pass(9_900);
  assert.deepEqual([evicted, granted], [[], []]);
  await pass(200);
  assert.deepEqual([evicted, granted], [['first'], ['third']]);
});

test('slow clients neither delay others nor are evicted while the process has memory to spare', async () => {
  const { budget, fill, send, pass, evicted } = start(new MemoryBudget());
  for (let round = 1; round <= 3; round++) {
    assert.ok(fill().every(Boolean));
    assert.equal(send('in the same burst', 3 * mib), undefined);
    assert.equal(budget.bytes, round * 12 * mib);
    await pass(30_000);
  }
  assert.deepEqual(evicted, []);
});

test('a crowd that does not read cannot displace a slow reader that was there before it', async () => {
  const { budget, send, pass, evicted } = start(new MemoryBudget());
  const connection = {};
  let message = send('slow', 3 * mib, connection);
  for (let round = 0; round < 30; round++) {
    await pass(6_000);
    message.release(true);
    message = send('slow', 3 * mib, connection);
    assert.ok(message);
    await pass(6_000);
    while (send('crowd', 3 * mib));
    assert.ok(budget.bytes <= 3 * budget.bytesMax);
  }
  assert.deepEqual([...new Set(evicted)], ['crowd']);
});

test('spare memory is given back when the process needs it, but not from a message that is being read', async () => {
  const memoryBudget = new MemoryBudget();
  const { budget, fill, pass, time, evicted } = start(memoryBudget);
  const messages = [];
  for (let round = 0; round < 3; round++) {
    messages.push(...fill());
    await pass(6_000);
  }
  const read = messages[5];
  read.recipient.readAtMs = time.clock.monotonicMs();
  memoryBudget.totalBytes = 0;
  memoryBudget.shrinkCaches();
  assert.deepEqual([budget.bytes, evicted.length, read.bytes], [15 * mib, 7, 3 * mib]);
});

test('known readers wait first, then the oldest and the newest alternate, and nobody passes them', async () => {
  const { send, wait, fill, pass, granted } = start();
  const known = {};
  send('read', mib, known).release(true);
  const unread = fill();
  const leaving = new AbortController();
  wait('0', 3 * mib, {}, leaving.signal);
  for (const name of ['1', '2', '3', '4']) wait(name, 3 * mib);
  wait('known', 3 * mib, known);
  leaving.abort();
  await pass(0);
  for (const claim of unread) {
    claim.release();
    assert.equal(send('later', mib), undefined);
    await pass(0);
  }
  assert.deepEqual(granted, ['0 left', 'known', '1', '4', '2']);
});

test('a call is as new as its claim, however late it starts to wait', async () => {
  const { budget, wait, fill, pass, granted } = start();
  const unread = fill();
  const crowd = Array.from({ length: 10 }, () => budget.claim({}));
  for (const claim of crowd.slice(0, 5)) void claim.wait(3 * mib, never);
  wait('later caller', 3 * mib);
  for (const claim of crowd.slice(5)) void claim.wait(3 * mib, never);
  for (const claim of unread.slice(0, 2)) claim.release();
  await pass(0);
  assert.deepEqual(granted, ['later caller']);
});

test('a reservation that nobody uses lapses without ending a call', async () => {
  const { budget, wait, pass, granted } = start();
  for (const name of ['1', '2', '3', '4', '5']) wait(name, 3 * mib);
  await pass(9_900);
  assert.equal(granted.length, 4);
  await pass(200);
  assert.deepEqual([granted.length, budget.evictions], [5, 0]);
});

test('an allowance grows as its connection reads, and shrinks after a reset or as the memory fills', () => {
  const { budget, send, fill } = start();
  const connection = {};
  const allowanceAfter = (bytes, wasRead) => {
    send('response', bytes, connection).release(wasRead);
    return budget.allowanceOf(connection) / kib;
  };
  const steps = [
    [10, true],
    [128, undefined],
    [128, true],
    [1, true],
    [300, false],
    [1024, true],
  ];
  assert.deepEqual(
    steps.map(([kibs, wasRead]) => allowanceAfter(kibs * kib, wasRead)),
    [128, 128, 512, 512, 128, 2048],
  );
  fill();
  assert.equal(budget.allowanceOf(connection), 512 * kib);
});

test('in any order of calls, the memory stays within its limits, and every waiter is served', async () => {
  const step = fc.record({
    action: fc.constantFrom('reserve', 'wait', 'hold', 'share', 'release'),
    claim: fc.nat(11),
    bytes: fc.oneof(fc.nat(200 * kib), fc.nat(3 * mib), fc.nat(15 * mib)),
    ms: fc.nat(2_000),
  });
  const memory = new Uint8Array(15 * mib);
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 60 }), fc.boolean(), async (steps, hasSpare) => {
      const { budget, pass, time } = start(hasSpare ? new MemoryBudget() : undefined);
      const connections = [{}, {}, {}, {}, {}];
      const claims = Array.from({ length: 12 }, (_, index) => budget.claim(connections[index % 5]));
      const waiting = new Set();
      for (const { action, claim: index, bytes, ms } of steps) {
        const claim = claims[index];
        if (waiting.has(claim)) continue;
        if (action !== 'reserve') claim.release();
        if (action === 'reserve') claim.reserve(bytes);
        if (action === 'wait') claim.wait(bytes, never).then(() => waiting.delete(claim), waiting.add(claim));
        if (action === 'hold') claim.hold([new Uint8Array(bytes % (3 * mib))]);
        if (action === 'share') claim.hold([memory.subarray(0, bytes)]);
        claim.watch({});
        await pass(ms);
        assert.ok(budget.bytes <= claims.reduce((sum, each) => sum + each.bytes, 0));
        assert.ok(budget.bytes <= (hasSpare ? 4 : 2) * budget.bytesMax + 48 * mib);
      }
      for (let round = 0; round < 24 && waiting.size > 0; round++) await pass(10_000);
      assert.equal(waiting.size, 0);
      for (const claim of claims) claim.release();
      await pass(0);
      assert.deepEqual([budget.bytes, time.timerCount], [0, 0]);
    }),
  );
});
