/** Committed offsets of groups without members. */
import { DeleteGroups, DescribeGroups, OffsetCommit, OffsetDelete, OffsetFetch } from '@fleetmq/kafka/messages';
import { commit, fetchOffsets, listGroup, offsetEntry, offsetFetchRequest } from '../groups.ts';
import { range } from '../session.ts';
import { createTopic, deleteTopics } from '../topics.ts';

export async function committedValues(s) {
  const topic = await createTopic(s);
  await s.each(
    {
      'offset -1': { committedOffset: -1n },
      'offset below -1': { committedOffset: s.pick(-2n, -1001n) },
      'offset below 2^53': { committedOffset: 2n ** 53n - 1n },
      'huge offset': { committedOffset: s.pick(2n ** 53n, 2n ** 63n - 1n) },
      'null metadata': { committedMetadata: null },
      'longest metadata': { committedMetadata: 'x'.repeat(4_096) },
      'longest metadata in two-byte characters': { committedMetadata: 'é'.repeat(4_096) },
      'too much metadata': { committedMetadata: 'x'.repeat(4_097) },
      'leader epoch': { committedLeaderEpoch: 0 },
    },
    async (fields) => {
      const groupId = s.name();
      await commit(s, { groupId }, topic);
      await commit(s, { groupId }, topic, fields);
      await fetchOffsets(s, groupId, topic);
      await fetchOffsets(s, groupId);
    },
  );
}

export async function committedEntries(s) {
  const topic = await createTopic(s, 2);
  await s.each(
    {
      'no partitions': { partitions: [] },
      'repeated partition': { partitions: [0, 0] },
      'missing partitions': { partitions: [-1, 0, 2] },
      'missing topic': { name: 'missing' },
      'invalid name': { name: 'a b' },
    },
    async (fields) => {
      const [groupId, entry] = [s.name(), { ...topic, ...fields }];
      await s.call(OffsetCommit, { groupId, topics: [offsetEntry(s, topic), offsetEntry(s, entry)] });
      await fetchOffsets(s, groupId, entry);
      await s.call(OffsetDelete, { groupId, topics: [offsetEntry(s, entry)] });
      await fetchOffsets(s, groupId);
    },
  );
}

export async function groupIds(s) {
  const topic = await createTopic(s);
  await s.each(
    {
      empty: { groupId: '' },
      unusual: { groupId: `${s.name()} /:*é😀` },
      'control character': { groupId: `${s.name()}\t` },
      'long ID': { groupId: s.name().padEnd(s.pick(249, 250, 1_024), 'x') },
      'over 1,024 bytes': { groupId: s.name().padEnd(s.pick(1_025, 5_000), 'x') },
      'generation of a missing group': { groupId: s.name(), generationIdOrMemberEpoch: 1, memberId: 'nobody' },
      'member without a generation': { groupId: s.name(), memberId: 'nobody' },
    },
    async (member) => {
      const { groupId } = member;
      await commit(s, member, topic);
      await fetchOffsets(s, groupId, topic);
      await s.call(DescribeGroups, { groups: [groupId, groupId] });
      await s.call(DeleteGroups, { groupsNames: [groupId] });
    },
  );
}

export async function commitHistory(s) {
  const [topic, groupId] = [await createTopic(s, 4), s.name()];
  for (const _ of range(50)) {
    const some = { ...topic, partitions: s.pick([0], [1], [2, 0], [0, 1, 2]) };
    // The offset of partition 3 keeps the group from becoming empty.
    const write = () => commit(s, { groupId }, { ...some, partitions: [...some.partitions, 3] });
    await s.pick(
      write,
      write,
      () => fetchOffsets(s, groupId, s.pick(some, undefined)),
      () => s.call(OffsetDelete, { groupId, topics: [offsetEntry(s, some)] }),
      () => s.call(DeleteGroups, { groupsNames: [groupId] }),
      () => s.call(DescribeGroups, { groups: [groupId] }),
      () => listGroup(s, groupId),
    )();
  }
}

export async function offsetsOfDeletedTopic(s) {
  const [topic, groupId] = [await createTopic(s), s.name()];
  await commit(s, { groupId }, topic);
  await deleteTopics(s, [topic.name]);
  await s.until(
    'the offsets to be deleted',
    async () => (await s.send(OffsetFetch, offsetFetchRequest(groupId))).groups[0].topics.length === 0,
  );
  await commit(s, { groupId }, topic);
  await fetchOffsets(s, groupId, topic);
  await createTopic(s, 1, {}, topic.name);
  await fetchOffsets(s, groupId, topic);
}

export async function emptiedGroup(s) {
  const [topic, groupId] = [await createTopic(s), s.name()];
  await commit(s, { groupId }, topic);
  await s.call(OffsetDelete, { groupId, topics: [offsetEntry(s, topic)] });
  await s.call(DescribeGroups, { groups: [groupId] });
  await s.call(DeleteGroups, { groupsNames: [groupId] });
}
