import assert from 'node:assert/strict';
import { test } from 'node:test';
import { id, Machine } from '../testing/machine.ts';
import { CopyProgress } from './copy-progress.ts';

test('a completed partition counts as fully copied, and a cancelled one keeps its last progress', () => {
  for (const [isCancelled, copiedBytes] of [
    [false, 1_000],
    [true, 300],
  ] as const) {
    const machine = Machine.at(2, 1);
    machine.register(2);
    machine.unfence(2);
    assert.equal(machine.move([2], 'r'), 'ok');
    const { topicId: topic, partition } = machine.partition;
    const progress = new CopyProgress();
    const told = { topicId: topic, partition, copiedBytes: 300, totalBytes: 1_000 };
    assert.equal(progress.note(machine.image, { brokerId: id(1) }, [told]), true);
    assert.deepEqual(progress.of(machine.image, 'r'), { copiedBytes: 300, totalBytes: 1_000 });
    if (isCancelled) machine.do({ kind: 'cancel-reassignment', reassignmentId: 'r' });
    else assert.equal(machine.changeIsr(1, [1, 2]), 'ok');
    assert.equal(machine.partition.move, undefined);
    assert.deepEqual(progress.of(machine.image, 'r'), { copiedBytes, totalBytes: 1_000 });
  }
});
