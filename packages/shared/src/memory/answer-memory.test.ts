import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import * as fc from 'fast-check';
import { AnswerMemory } from './answer-memory.ts';

const kibibyte = 1024;
const bytesMax = 1024 * kibibyte;
const patienceMs = 1_000;

function start() {
  let nowMs = 0;
  const memory = new AnswerMemory({ bytesMax, patienceMs, clock: { monotonicMs: () => nowMs } });
  const wait = (ms: number): void => {
    nowMs += ms;
  };
  return { memory, wait };
}

describe('response memory', () => {
  test('a response stays for as long as its client is reading it', () => {
    const { memory, wait } = start();
    const ended = [];
    memory.hold(600 * kibibyte, {}).watch(
      () => ended.push('slow'),
      () => 4_500,
    );
    memory.hold(100 * kibibyte, {}).watch(() => ended.push('stalled'));
    wait(5_000);
    memory.roomFor({});
    assert.deepEqual(ended, ['stalled']);
    wait(500);
    memory.roomFor({});
    assert.deepEqual([ended, memory.bytes], [['stalled', 'slow'], 0]);
  });

  test('one large response is held beside the small ones, and takes nothing from them', () => {
    const { memory, wait } = start();
    const large = 15 * bytesMax;
    const ended = [];
    const small = memory.hold(100 * kibibyte, {});
    const room = memory.roomFor({});
    const first = memory.hold(kibibyte, {});
    assert.ok(first.resize(large));
    first.watch(() => ended.push('first'));
    assert.deepEqual([memory.roomFor({}), memory.bytes], [room, large + 100 * kibibyte]);
    wait(19 * patienceMs);
    assert.deepEqual([memory.hold(large, {}), ended], [undefined, []]);
    wait(patienceMs);
    const second = memory.hold(large, {});
    assert.deepEqual(ended, ['first']);
    second.release();
    small.release();
    assert.deepEqual([memory.bytes, memory.roomFor({})], [0, 0.75 * bytesMax]);
  });

  test('a connection that never reads cannot use the reserve for those that do', () => {
    const { memory } = start();
    const [greedy, good] = [{}, {}];
    for (let room = memory.roomFor(greedy); room > 0; room = memory.roomFor(greedy)) {
      memory.hold(Math.min(room, 64 * kibibyte), greedy);
    }
    assert.equal(memory.bytes, (bytesMax * 3) / 4);
    assert.equal(memory.hold(64 * kibibyte, greedy), undefined);
    assert.equal(memory.roomFor(good), 128 * kibibyte);
    memory.hold(64 * kibibyte, good)?.release();
    assert.equal(memory.roomFor(good), 128 * kibibyte);
    assert.equal(memory.hold(129 * kibibyte, {}), undefined, 'the reserve is for small answers');
  });

  test('drops the oldest responses when memory is low, but no recent ones', () => {
    const { memory, wait } = start();
    const givenUp: number[] = [];
    for (let i = 0; i < 5; i++) {
      memory.hold(150 * kibibyte, {})?.watch(() => givenUp.push(i));
      wait(400);
    }
    // They have waited for 2000, 1600, 1200, 800 and 400 ms. Dropping the first two leaves half of the memory free.
    memory.roomFor({});
    assert.deepEqual(givenUp, [0, 1]);
    assert.equal(memory.bytes, 450 * kibibyte);
    assert.equal(memory.givenUp, 2);
  });

  test('a connection that does not read is throttled until it reads a response', () => {
    const { memory, wait } = start();
    const [stuck, busy] = [{}, {}];
    const first = memory.hold(20 * kibibyte, stuck);
    memory.hold(20 * kibibyte, stuck);
    let last = memory.hold(40 * kibibyte, busy);
    for (let i = 0; i < 10; i++) {
      wait(patienceMs / 8);
      const next = memory.hold(40 * kibibyte, busy);
      last?.release();
      last = next;
    }
    assert.ok(memory.roomFor(busy) > 0, 'what it takes counts, not how much it has');
    assert.ok(memory.roomFor(stuck) > 0, 'one may be better than the others');
    const probe = memory.hold(20 * kibibyte, stuck);
    assert.equal(memory.roomFor(stuck), 0);
    wait(patienceMs / 4);
    assert.ok(memory.roomFor(stuck) > 0);
    memory.hold(20 * kibibyte, stuck);
    assert.equal(memory.roomFor(stuck), 0);
    probe?.release();
    assert.ok(memory.roomFor(stuck) > 0, 'it takes what it gets');
    first?.release();
  });

  test('a connection whose responses were dropped cannot refill the freed memory', () => {
    const { memory } = start();
    const holder = {};
    const begin = () =>
      Array.from({ length: 20 }, () =>
        memory.roomFor(holder) === 0 ? undefined : memory.hold(20 * kibibyte, holder),
      ).filter((held) => held !== undefined);
    const burst = begin();
    assert.equal(burst.length, 20);
    for (const held of burst) held.drop();
    const second = begin();
    assert.equal(second.length, 2);
    second[0]?.release();
    assert.equal(begin().length, 20, 'it takes what it gets again');
  });

  test('the allowance of a connection grows as it reads responses, and resets when one is dropped', () => {
    const { memory } = start();
    const holder = {};
    const answer = (kibibytes: number) => memory.hold(kibibytes * kibibyte, holder);
    assert.equal(memory.trustIn(holder), 128 * kibibyte);
    answer(10)?.release();
    assert.equal(memory.trustIn(holder), 128 * kibibyte, 'what fits into a socket says little');
    answer(128)?.release();
    assert.equal(memory.trustIn(holder), 512 * kibibyte);
    answer(1)?.release();
    assert.equal(memory.trustIn(holder), 512 * kibibyte);
    assert.equal(memory.trustIn({}), 128 * kibibyte);
    answer(300)?.drop();
    assert.equal(memory.trustIn(holder), 128 * kibibyte);
    const unsent = answer(128);
    unsent?.resize(0);
    unsent?.release();
    assert.equal(memory.trustIn(holder), 128 * kibibyte, 'nothing was taken');
  });

  test('drops nothing while half is free, and keeps responses that have no giveUp callback', () => {
    const { memory, wait } = start();
    memory.hold(400 * kibibyte, {})?.watch(() => assert.fail('half is free'));
    wait(patienceMs * 10);
    memory.roomFor({});
    memory.hold(360 * kibibyte, {});
    const nobodys = memory.hold(128 * kibibyte, {});
    assert.equal(memory.bytes, 888 * kibibyte);
    nobodys?.release();
    assert.equal(memory.bytes, 760 * kibibyte);
  });

  test('a response cannot grow beyond the available memory, unless it is the only one', () => {
    const { memory } = start();
    const only = memory.hold(1, {});
    assert.equal(only?.resize(bytesMax * 2), true);
    assert.equal(memory.hold(1, {}), undefined);
    assert.equal(only.resize(bytesMax / 2), true);
    const next = memory.hold(1, {});
    assert.equal(next?.resize(bytesMax / 2), false);
    assert.equal(next.resize(bytesMax / 8), true);
    assert.equal(memory.bytes, (bytesMax * 5) / 8);
  });

  test('bytes is the sum of the held responses, and each is released once', async () => {
    const act = fc.record({ holder: fc.nat(3), bytes: fc.nat(200 * kibibyte), release: fc.nat(5), wait: fc.nat(600) });
    await fc.assert(
      fc.property(fc.array(act, { maxLength: 60 }), (acts) => {
        const { memory, wait } = start();
        const holders = [{}, {}, {}, {}];
        const open = new Map<number, { bytes: number; release: () => void }>();
        for (const [index, { holder, bytes, release, wait: ms }] of acts.entries()) {
          const who = holders[holder] as object;
          memory.roomFor(who);
          const held = memory.hold(bytes + 1_000, who);
          held?.watch(() => open.delete(index));
          if (held?.resize(bytes)) open.set(index, { bytes, release: () => held.release() });
          wait(ms);
          assert.ok(memory.bytes <= bytesMax);
          const [key, other] = [...open][release] ?? [];
          other?.release();
          other?.release();
          if (key !== undefined) open.delete(key);
          const sum = [...open.values()].reduce((total, each) => total + each.bytes, 0);
          assert.equal(memory.bytes, sum);
        }
      }),
    );
  });
});
