import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Machine, shape } from '../testing/machine.ts';
import { FullDisks } from './full-disks.ts';

function cluster(returnsLeaders = true) {
  const machine = Machine.at(23, 1, 2, 3);
  const disks = new FullDisks({ returnsLeaders });
  const mayLead = ({ targetId }) => disks.freeBytesIfFull(machine.life(targetId)) === undefined;
  /** Lets every broker send a heartbeat, and returns the partition afterward. */
  function beat(nowMs, ...full) {
    for (const broker of [1, 2, 3]) {
      disks.note({ ...machine.life(broker), ...(full.includes(broker) && { fullDiskFreeBytes: 0 }) }, nowMs);
      for (const election of disks.elections(machine.image, broker, mayLead, nowMs)) machine.do(election);
    }
    return shape(machine.partition);
  }
  return { machine, beat };
}

test('a full leader hands over after a while, and leads again once it has had space for a while and is in sync', () => {
  const { machine, beat } = cluster();
  assert.equal(beat(0, 1), '1: 1 2 3');
  assert.equal(beat(2_999, 1), '1: 1 2 3');
  assert.equal(beat(3_000, 1), '2: 1 2 3');
  assert.equal(beat(4_000), '2: 1 2 3');
  assert.equal(beat(13_999), '2: 1 2 3');
  machine.changeIsr(2, [2, 3]);
  assert.equal(beat(14_000), '2: 2 3');
  machine.changeIsr(2, [1, 2, 3]);
  assert.equal(beat(15_000), '1: 1 2 3');
  machine.do({ kind: 'elect-leader', ...machine.partition, targetId: 3 });
  assert.equal(beat(16_000), '3: 1 2 3', "an operator's later choice stays");
});

test('leadership does not return while balancing is off', () => {
  const { beat } = cluster(false);
  beat(0, 1);
  beat(3_000, 1);
  beat(4_000);
  assert.equal(beat(60_000), '2: 1 2 3');
});

for (const full of [
  [1, 2, 3],
  [1, 2],
]) {
  test(`nothing moves if the disks of ${full} fill up within 2 s`, () => {
    const { beat } = cluster();
    beat(0, 1);
    beat(2_000, ...full);
    assert.equal(beat(60_000, ...full), '1: 1 2 3');
  });
}

test('nothing moves if too few other replicas are in sync to commit', () => {
  const { machine, beat } = cluster();
  machine.changeIsr(1, [1, 2]);
  beat(0, 1);
  assert.equal(beat(60_000, 1), '1: 1 2');
});
