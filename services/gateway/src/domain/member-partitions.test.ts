import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemberPartitions } from './member-partitions.ts';

const at = (partition: number) => ({ topic: 'orders', partition });

test('a revoked partition is no longer read, but stays with the member until its delay expires', () => {
  const partitions = new MemberPartitions(1_000);
  assert.deepEqual(partitions.assign([at(0), at(1)], 0), { gone: [], added: [at(0), at(1)] });
  assert.deepEqual(partitions.ownedAt(0), [], 'nobody has said where they begin');
  partitions.begin([at(0), at(1)]);
  assert.deepEqual(partitions.assign([at(1)], 100), { gone: [at(0)], added: [] });
  assert.deepEqual(partitions.reading, [at(1)]);
  assert.equal(partitions.nextReleaseMs, 1_100);
  assert.deepEqual(partitions.ownedAt(1_099), [at(1), at(0)]);
  assert.deepEqual(partitions.ownedAt(1_100), [at(1)]);
  assert.equal(partitions.nextReleaseMs, Number.POSITIVE_INFINITY);
});

test('a partition that is assigned again before it was released is restarted and kept', () => {
  const partitions = new MemberPartitions(1_000);
  partitions.assign([at(0)], 0);
  partitions.begin([at(0)]);
  partitions.assign([], 0);
  assert.deepEqual(partitions.assign([at(0)], 500), { gone: [], added: [at(0)] });
  partitions.begin([at(0)]);
  assert.deepEqual(partitions.ownedAt(5_000), [at(0)]);
});
