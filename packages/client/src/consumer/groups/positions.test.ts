import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, type Offset, toOffset } from '@fleetmq/shared';
import type { Isolation, PartitionRef } from '../../rpc/offsets.ts';
import type { CommitResult } from './commit-result.ts';
import { GroupPositions } from './positions.ts';

/** Returns a member's start positions in partitions 0 to 3, given the partitions with a committed offset of 7. */
async function placesWith(committed: readonly number[]): Promise<unknown[]> {
  const partitions = [0, 1, 2, 3].map((partition) => ({ topic: 't', partition }));
  const offsetOf = (partition: number): Offset | undefined => (committed.includes(partition) ? toOffset(7) : undefined);
  const calls = {
    committed: async (asked: readonly PartitionRef[]): Promise<CommitResult[]> =>
      asked.map((ref) => ({ ...ref, offset: offsetOf(ref.partition), topicId: 'id', error: undefined })),
  };
  const places = new GroupPositions(calls, { from: 'latest', topicPattern: '' });
  return (await places.of(partitions, {})).map(({ position }) => position);
}

test('starts added partitions at the beginning, and a topic that the group has never read at `from`', async () => {
  assert.deepEqual(await placesWith([]), ['latest', 'latest', 'latest', 'latest']);
  assert.deepEqual(await placesWith([0, 1]), [7, 7, 'earliest', 'earliest']);
  // Another member has already committed in the other new partition.
  assert.deepEqual(await placesWith([0, 1, 3]), [7, 7, 'earliest', 7]);
  // The offset was set manually or by a member that started concurrently. Partition 0 cannot have been added.
  assert.deepEqual(await placesWith([2]), ['latest', 'latest', 7, 'latest']);
});

test('makes two offset lookups regardless of the number of topics', async () => {
  const partitions = Array.from({ length: 500 }, (_, number) => ({ topic: `t${number}`, partition: 0 }));
  for (const topicPattern of ['', 't.*']) {
    const asked: number[] = [];
    const calls = {
      committed: async (refs: readonly PartitionRef[]): Promise<CommitResult[]> => {
        asked.push(refs.length);
        return refs.map((ref) => ({ ...ref, offset: undefined, topicId: 'id', error: undefined }));
      },
    };
    const places = new GroupPositions(calls, { from: 'latest', topicPattern });
    places.noteAssignment(partitions);
    const found = await places.of(partitions, {});
    assert.ok(found.every(({ position }) => position === 'latest'));
    assert.deepEqual(asked, [500, topicPattern === '' ? 500 : 0]);
  }
});

test('keeps waiting for an open transaction, but not for an unreachable group', async () => {
  const ref = { topic: 't', partition: 0 };
  const settings = { from: 'latest', topicPattern: '' } as const;
  const asked: Isolation[] = [];
  const failing = (isFailing: (isolation: Isolation) => boolean) => ({
    committed: async (_: unknown, isolation: Isolation): Promise<CommitResult[]> => {
      asked.push(isolation);
      if (isFailing(isolation)) throw new DomainError('NOT_AVAILABLE', 'for too long');
      return [{ ...ref, offset: toOffset(7), topicId: 'id', error: undefined }];
    },
  });
  const open = failing((isolation) => isolation === 'committed' && asked.length < 5);
  const [place] = await new GroupPositions(open, settings).of([ref], {});
  assert.equal(place?.position, 7);
  assert.deepEqual(asked, ['committed', 'uncommitted', 'committed', 'uncommitted', 'committed']);
  const outOfReach = new GroupPositions(
    failing(() => true),
    settings,
  );
  await assert.rejects(outOfReach.of([ref], {}), { code: 'NOT_AVAILABLE' });
});
