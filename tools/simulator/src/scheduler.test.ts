import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { SimProcess } from './process.ts';
import { Scheduler } from './scheduler.ts';
import { Trace } from './trace.ts';

const never = (): boolean => false;

describe('virtual time', () => {
  test('events run in time order, and simultaneous ones in scheduling order', async () => {
    const scheduler = new Scheduler();
    const seen: string[] = [];
    for (const [delayMs, name] of [
      [5, 'c'],
      [1, 'a'],
      [5, 'd'],
      [3, 'b'],
    ] as const) {
      scheduler.time.after(delayMs, () => seen.push(`${name}@${scheduler.time.nowMs}`));
    }
    scheduler.time.after(4, () => seen.push('cancelled')).cancel();
    assert.equal(await scheduler.run(10, never), false);
    assert.deepEqual(seen, ['a@1', 'b@3', 'c@5', 'd@5']);
    assert.deepEqual([scheduler.time.nowMs, scheduler.events], [10, 4]);
  });

  test('all promises from an event settle before the next event, however long their chain', async () => {
    const scheduler = new Scheduler();
    let depth = 0;
    const dig = async (): Promise<void> => {
      for (let i = 0; i < 1_000; i++) {
        await undefined;
        depth++;
      }
    };
    scheduler.time.after(1, () => void dig());
    scheduler.time.after(1, () => assert.equal(depth, 1_000));
    await scheduler.run(2, never);
    assert.equal(scheduler.events, 2);
  });

  test('a run stops when the check returns true, and fails when time is stuck', async () => {
    const scheduler = new Scheduler();
    scheduler.time.after(1, () => undefined);
    scheduler.time.after(2, () => assert.fail('not reached'));
    assert.equal(await scheduler.run(10, () => scheduler.time.nowMs === 1), true);
    const stuck = new Scheduler();
    const again = (): void => void stuck.time.after(0, again);
    again();
    await assert.rejects(stuck.run(1, never), /virtual time is stuck/);
  });
});

describe('simulated processes', () => {
  test('a paused process does nothing until it resumes, and then fires a missed periodic timer once', async () => {
    const scheduler = new Scheduler();
    const process = new SimProcess({ name: 'p', time: scheduler.time });
    const seen: number[] = [];
    process.timers.every(10, () => seen.push(scheduler.time.nowMs));
    process.timers.after(25, () => seen.push(-scheduler.time.nowMs));
    scheduler.time.after(15, () => process.pause());
    scheduler.time.after(57, () => process.resume());
    await scheduler.run(70, never);
    assert.deepEqual(seen, [10, 57, -57, 67]);
  });

  test('deferred work counts as a turn, and is deferred again if the process pauses again', async () => {
    const scheduler = new Scheduler();
    const process = new SimProcess({ name: 'p', time: scheduler.time });
    const seen: number[] = [];
    process.pause();
    process.run(() => {
      seen.push(process.turns);
      process.pause();
    });
    process.run(() => seen.push(process.turns));
    scheduler.time.after(10, () => process.resume());
    await scheduler.run(20, never);
    assert.deepEqual(seen, [1]);
    scheduler.time.after(10, () => process.resume());
    await scheduler.run(40, never);
    assert.deepEqual(seen, [1, 2]);
  });

  test('a dead process runs nothing, and a clock may run fast', async () => {
    const scheduler = new Scheduler();
    const process = new SimProcess({ name: 'p', time: scheduler.time, rate: 2, originMs: 100 });
    const seen: number[] = [];
    process.timers.every(10, () => seen.push(process.clock.monotonicMs()));
    scheduler.time.after(12, () => process.kill());
    await scheduler.run(50, never);
    assert.deepEqual(seen, [110, 120]);
  });
});

test("a trace's hash depends on the values and order of its events", () => {
  const hashOf = (...notes: readonly (readonly [string, number])[]): string => {
    const trace = new Trace(() => 1);
    for (const [label, value] of notes) trace.note(label, [value]);
    return trace.hash;
  };
  assert.equal(hashOf(['a', 1], ['b', 2]), hashOf(['a', 1], ['b', 2]));
  assert.notEqual(hashOf(['a', 1], ['b', 2]), hashOf(['b', 2], ['a', 1]));
  assert.notEqual(hashOf(['a', 1]), hashOf(['a', 2 ** 32 + 1]));
});
