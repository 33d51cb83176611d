import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerId } from '@fleetmq/shared';
import { id, Machine, topicId } from '../testing/machine.ts';
import { RemovedReplicas } from './removed-replicas.ts';

test('only a replica that an event removed, and that has not come back, counts as removed', () => {
  const { partition } = Machine.with(1, 2);
  const on = (...replicas: BrokerId[]) => ({ partition: () => ({ ...partition, replicas }) });
  const none = { partition: () => undefined };
  const removed = new RemovedReplicas(2);
  assert.equal(removed.has(none, partition, id(1)), false, 'absence from the metadata proves nothing');

  const moved = { ...partition, replicas: [id(2)] };
  removed.note(on(id(1), id(2)), [{ kind: 'partition-changed', partition: moved }]);
  const removedFrom = (now: ReturnType<typeof on>) => [1, 2, 3].filter((each) => removed.has(now, partition, id(each)));
  assert.deepEqual(removedFrom(on(id(2))), [1]);
  assert.deepEqual(removedFrom(on(id(1), id(2))), []);

  for (const number of [7, 8]) removed.note(none, [{ kind: 'topic-removed', topicId: topicId(number) }]);
  assert.equal(removed.has(none, { ...partition, topicId: topicId(7) }, id(3)), true);
  assert.deepEqual(removedFrom(on(id(2))), [], 'the oldest entry is forgotten');
});
