import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ResponseOrder } from './response-order.ts';

/** Each request is a partition and a correlation ID. Returns the order in which the responses are sent. */
function sent(requests, completions) {
  const indexes = [];
  const order = new ResponseOrder(({ index }) => indexes.push(index));
  const added = requests.map(([partition, id], index) => ({ partition, id, index }));
  for (const request of added) order.add(request, request.partition, BigInt(request.id));
  for (const index of completions) order.complete(added[index]);
  return indexes;
}

test('responses without an ID keep their order, and those with one overtake other partitions only', () => {
  assert.deepEqual(sent(['a0', 'b0', 'c0'], [2, 1, 0]), [0, 1, 2]);
  assert.deepEqual(sent(['a0', 'b1', 'c2'], [2, 1, 0]), [2, 1, 0]);
  assert.deepEqual(sent(['a0', 'b0', 'b7', 'c8'], [1, 2, 3, 0]), [3, 0, 1, 2]);
});
