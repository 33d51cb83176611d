import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError, type Offset, toOffset } from '@fleetmq/shared';
import type { Isolation, PartitionRef } from '../../offsets.ts';
import type { CommitResult } from './calls.ts';
import { GroupPositions } from './positions.ts';

/** Where a member begins in partitions 0 to 3, if the group has committed offset 7 of these. */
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

test('what was added to a topic is read from its beginning, what a group has never begun from where the program says', async () => {
  assert.deepEqual(await placesWith([]), ['latest', 'latest', 'latest', 'latest']);
  assert.deepEqual(await placesWith([0, 1]), [7, 7, 'earliest', 'earliest']);
  // Another member was quicker with the other new one.
  assert.deepEqual(await placesWith([0, 1, 3]), [7, 7, 'earliest', 7]);
  // Set by hand, or by a member that began at the same time: partition 0 cannot have been added.
  assert.deepEqual(await placesWith([2]), ['latest', 'latest', 7, 'latest']);
});

test('however many topics there are to begin, the group is asked twice', async () => {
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

test('an open transaction is waited for to its end, a group that is out of reach is not', async () => {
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
