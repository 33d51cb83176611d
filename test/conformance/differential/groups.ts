/** The requests that subjects about groups and transactions share. */
import { ListGroups, OffsetCommit, OffsetFetch } from '@fleetmq/kafka/messages';
import type { Session } from './session.ts';

export function offsetEntry(s: Session, { name, partitions }, fields = {}) {
  const offset = { committedOffset: BigInt(s.int(0, 100)), committedMetadata: s.pick('', 'größe'), ...fields };
  return { name, partitions: partitions.map((partitionIndex) => ({ partitionIndex, ...offset })) };
}

export function commit(s: Session, member, topic, fields = {}, version = s.version(OffsetCommit)) {
  return s.call(OffsetCommit, { ...member, topics: [offsetEntry(s, topic, fields)] }, version);
}

/** Without a topic, it asks for all offsets of the group. The request fits every version. */
export function offsetFetchRequest(groupId: string, topic = undefined, member = {}) {
  const group = { groupId, topics: topic ? [{ name: topic.name, partitionIndexes: topic.partitions }] : null };
  return { ...group, groups: [{ ...group, ...member }] };
}

export function fetchOffsets(s: Session, groupId: string, topic = undefined) {
  return s.call(OffsetFetch, offsetFetchRequest(groupId, topic), s.version(OffsetFetch, topic ? 1 : 2));
}

export function listGroup(s: Session, groupId: string) {
  const statesFilter = s.pick([], [], ['Stable'], ['empty'], ['unknown']);
  const typesFilter = s.pick([], [], ['Classic'], ['consumer']);
  return s.call(ListGroups, { statesFilter, typesFilter }, s.version(ListGroups), (response) => ({
    ...response,
    groups: response.groups.filter((group) => group.groupId === groupId),
  }));
}
