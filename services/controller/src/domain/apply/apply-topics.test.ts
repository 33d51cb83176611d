import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Machine, topicId, topicOn } from '../../testing/machine.ts';

const originOf = (restoreId) => ({ restoreId, clusterId: 'lost', timeMs: 5n, automatic: true });

function restore(machine, number, restoreId) {
  machine.do({ ...topicOn([1], number), restoreId });
  machine.do({ kind: 'finish-restore', restoreId, origin: originOf(restoreId) });
  return machine.image.topicById(topicId(number));
}

test("opening a restore's topics marks them, and keeps the origin of the latest restore", () => {
  const machine = Machine.at(20, 1);
  const { restoreId, restoredBy } = restore(machine, 2, '200-a');
  assert.deepEqual([restoreId, restoredBy], [undefined, '200-a']);
  assert.equal(restore(machine, 3, '100-a').restoredBy, '100-a');
  assert.equal(machine.image.topicById(topicId(1)).restoredBy, undefined);
  assert.deepEqual(machine.image.cluster.origin, originOf('200-a'));
});

test('below metadata.version 20, a restore leaves nothing that an older controller would drop', () => {
  const machine = Machine.at(19, 1);
  const { cluster } = machine.image;
  assert.deepEqual(Object.keys(restore(machine, 2, '200-a')), Object.keys(machine.image.topicById(topicId(1))));
  assert.deepEqual(machine.image.cluster, cluster);
});

test("an import's positions never move back, and those of a closed topic are not taken for its ends", () => {
  const importId = 'import-1-00000000';
  const machine = Machine.at(22, 1);
  for (const number of [2, 3]) machine.do({ ...topicOn([1], number), restoreId: `${importId}/a` });
  const advance = (number, position, restoreId = '') => {
    machine.do({ kind: 'finish-restore', restoreId, imported: [{ topicId: topicId(number), positions: [position] }] });
    return machine.image.topicById(topicId(number)).importPositions?.[0];
  };
  assert.deepEqual(advance(3, { offset: 4 }), { offset: 4 });
  assert.deepEqual(advance(2, { offset: 5 }, importId), { offset: 5 });
  assert.equal(advance(3, { offset: 6 }), undefined);
  const pending = { offset: 5, pendingFrom: 0 };
  for (const position of [pending, { offset: 5 }, { offset: 4, pendingFrom: 9 }])
    assert.deepEqual(advance(2, position), pending);
  assert.deepEqual(advance(2, { offset: 6 }, importId), { offset: 6 });
});
