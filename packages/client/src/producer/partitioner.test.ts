import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@fleetmq/shared';
import type { TopicView } from '../rpc/metadata.ts';
import { fixedPartition, StickyChoice } from './partitioner.ts';

function topic(...leaders: number[]): TopicView {
  const partitions = leaders.map((leaderId, partition) => ({ partition, leaderId, leaderEpoch: 1 }));
  return { name: 't', topicId: '', partitions, batchBytesMax: Number.POSITIVE_INFINITY };
}

test('the sticky choice lasts until its batch is closed, then moves to another partition with a leader', () => {
  const sticky = new StickyChoice(seededRandom(1));
  const view = topic(1, 0, 2, 3);
  const first = sticky.choose(view, () => true);
  assert.equal(
    sticky.choose(view, () => false),
    first,
  );
  const seen = new Set<number>();
  let last = first;
  for (let i = 0; i < 100; i++) {
    const choice = sticky.choose(view, () => true);
    assert.notEqual(choice, last);
    seen.add(choice);
    last = choice;
  }
  assert.deepEqual([...seen].toSorted(), [0, 2, 3]);
});

test('the sticky choice leaves a stalled partition, and avoids stalled ones if it can', () => {
  const sticky = new StickyChoice(seededRandom(1));
  const view = topic(1, 1, 0, 1);
  const choose = (...heldUp: number[]) =>
    sticky.choose(
      view,
      () => false,
      (partition) => heldUp.includes(partition),
    );
  const first = choose();
  sticky.leave((first + 1) % 4);
  assert.equal(choose(first), first, 'another one is left');
  sticky.leave(first);
  const second = choose(first);
  assert.notEqual(second, first);
  sticky.leave(second);
  assert.deepEqual([first, second, choose(first, second)].toSorted(), [0, 1, 3]);
  sticky.leave(second);
  assert.notEqual(choose(0, 1, 3), 2);
});

test('the sticky choice works with a single partition, or when no partition has a leader', () => {
  const sticky = new StickyChoice(seededRandom(1));
  assert.equal(
    sticky.choose(topic(1), () => true),
    0,
  );
  assert.equal(
    sticky.choose(topic(1), () => true),
    0,
  );
  assert.ok(sticky.choose(topic(0, 0, 0), () => true) < 3);
});

test('an explicit partition overrides the partitioner, which overrides the key', () => {
  const view = topic(1, 1, 1, 1);
  const key = new TextEncoder().encode('foobar');
  assert.equal(
    fixedPartition(view, { key, partition: 3 }, () => 1),
    3,
  );
  assert.equal(
    fixedPartition(view, { key, partition: undefined }, () => 1),
    1,
  );
  assert.equal(
    fixedPartition(view, { key, partition: undefined }, () => undefined),
    2,
  );
  assert.equal(fixedPartition(view, { key: undefined, partition: undefined }, undefined), undefined);
  assert.throws(() => fixedPartition(view, { key, partition: 4 }, undefined), { code: 'PARTITION_NOT_FOUND' });
});

test('a job with ifPending and no key is placed by its ID', () => {
  const view = topic(1, 1, 1, 1);
  const header = (key: string, text: string) => ({ key, value: new TextEncoder().encode(text) });
  const headers = [header('fleetmq-job-id', 'foobar'), header('fleetmq-job-if-pending', 'replace')];
  const job = { key: undefined, partition: undefined, isJob: true, headers };
  assert.equal(fixedPartition(view, job, undefined), 2);
  assert.equal(fixedPartition(view, { ...job, headers: headers.slice(0, 1) }, undefined), undefined);
  assert.equal(fixedPartition(view, { ...job, isJob: false }, undefined), undefined);
});

test('the sticky choice does not visit every partition', () => {
  const sticky = new StickyChoice(seededRandom(1));
  const view = topic(...Array(1000).fill(1));
  let visits = 0;
  const isHeldUp = () => ++visits < 0;
  for (let i = 0; i < 100; i++) sticky.choose(view, () => true, isHeldUp);
  assert.equal(visits, 100);
});
