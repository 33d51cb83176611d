/** Groups with `group.protocol=consumer` (KIP-848). Epochs, and which member gets which partition, are the server's choice. */
import { encodeSubscription } from '@fleetmq/kafka';
import {
  ConsumerGroupDescribe,
  ConsumerGroupHeartbeat,
  CreatePartitions,
  DeleteGroups,
  DescribeGroups,
  JoinGroup,
  OffsetDelete,
  OffsetFetch,
} from '@fleetmq/kafka/messages';
import { commit, fetchOffsets, listGroup, offsetEntry, offsetFetchRequest } from '../groups.ts';
import { range } from '../session.ts';
import { createTopic, deleteTopics, settle, timeoutMs } from '../topics.ts';

function newMember(s, groupId, topic, fields = {}) {
  return {
    groupId,
    memberId: s.name(),
    memberEpoch: 0,
    rebalanceTimeoutMs: 120_000,
    subscribedTopicNames: [topic.name],
    topicPartitions: [],
    ...fields,
  };
}

const partitionsOf = ({ topicPartitions }) =>
  topicPartitions.flatMap(({ topicId, partitions }) => partitions.map((index) => `${topicId}/${index}`));
const committer = (member) => ({ ...member, generationIdOrMemberEpoch: member.memberEpoch });

function apply(member, { errorCode, memberEpoch, assignment }) {
  if (errorCode === 0) Object.assign(member, { memberEpoch }, assignment);
}

async function heartbeat(s, member) {
  const version = s.version(ConsumerGroupHeartbeat, 'subscribedTopicRegex' in member ? 1 : 0);
  apply(
    member,
    await s.call(ConsumerGroupHeartbeat, { ...member }, version, ({ errorCode, memberEpoch }) => ({
      errorCode,
      memberEpoch: Math.min(memberEpoch, 1),
    })),
  );
}

/** Sends heartbeats until the members own `count` partitions and the group is stable, and then compares the group. */
async function reconcile(s, members, count) {
  const groupIds = [members[0].groupId];
  let hadTwoOwners = false;
  await s.until('a stable group', async () => {
    for (const member of members) {
      const { groupId, memberId, memberEpoch, instanceId, topicPartitions } = member;
      apply(
        member,
        await s.send(ConsumerGroupHeartbeat, { groupId, memberId, memberEpoch, instanceId, topicPartitions }),
      );
      const owned = members.flatMap(partitionsOf);
      hadTwoOwners ||= new Set(owned).size < owned.length;
    }
    const [{ groupState }] = (await s.send(ConsumerGroupDescribe, { groupIds })).groups;
    return groupState === 'Stable' && members.flatMap(partitionsOf).length === count;
  });
  s.observe('assignment', {
    hadTwoOwners,
    owned: members.flatMap((member) => member.topicPartitions),
    shares: members
      .map((member) => partitionsOf(member).length)
      .sort()
      .join(),
  });
  await s.call(
    ConsumerGroupDescribe,
    { groupIds },
    undefined,
    ({ groups: [{ groupEpoch, assignmentEpoch, ...group }] }) => ({
      ...group,
      members: group.members.map(({ memberEpoch, assignment, targetAssignment, ...member }) => member),
      assigned: group.members.flatMap((member) => member.assignment.topicPartitions),
      targets: group.members.flatMap((member) => member.targetAssignment.topicPartitions),
    }),
  );
}

export async function firstHeartbeats(s) {
  const topic = await createTopic(s, 2);
  await settle(s);
  await s.each(
    {
      'empty ID': s.pick({ groupId: '' }, { instanceId: '' }, { rackId: '' }),
      'missing field': s.pick({ rebalanceTimeoutMs: -1 }, { subscribedTopicNames: null }, { topicPartitions: null }),
      'owns partitions': { topicPartitions: [topic] },
      'invalid epoch': { memberEpoch: s.pick(-2, -3) },
      'missing group': { memberEpoch: s.pick(-1, 5) },
      assignor: { serverAssignor: s.pick('uniform', 'range', 'unknown') },
      'rack and instance': { rackId: 'rack', instanceId: 'static' },
      'longest timeout': { rebalanceTimeoutMs: 2 ** 31 - 1 },
      'repeated and missing topics': { subscribedTopicNames: [topic.name, topic.name, 'missing'] },
      'many topics': {
        subscribedTopicNames: [...range(s.pick(1_001, 10_001)).map((index) => `t${index}`), topic.name],
      },
      'invalid pattern': { subscribedTopicRegex: s.pick('(', '(?=a)') },
      pattern: { subscribedTopicNames: null, subscribedTopicRegex: `${topic.name}.*` },
    },
    async (fields) => {
      const member = newMember(s, s.name(), topic, fields);

      await heartbeat(s, member);
      if ('memberEpoch' in fields || member.memberEpoch === 0) return;
      await reconcile(s, [member], 2);
      await heartbeat(s, { ...member, memberEpoch: -1 });
    },
  );
}

export async function stableMember(s) {
  const topic = await createTopic(s, 2);
  const pose = (fields) => async (member) => {
    const wrong = { ...member, instanceId: null, ...fields };
    await commit(s, committer(wrong), topic, {}, 9);
    await s.call(OffsetFetch, offsetFetchRequest(member.groupId, topic, wrong), 9);
    await heartbeat(s, wrong);
  };
  const successor = ({ groupId, instanceId }) => newMember(s, groupId, topic, { instanceId });
  await s.each(
    {
      itself: pose({}),
      'unknown member': pose({ memberId: 'nobody' }),
      'future epoch': pose({ memberEpoch: 99 }),
      'commit of an old version': (member) => commit(s, committer(member), topic, {}, s.int(2, 8)),
      'commit without a member': ({ groupId }) => commit(s, { groupId }, topic),
      'unknown instance': (member) => heartbeat(s, { ...member, instanceId: 'other' }),
      'fenced instance': (member) => heartbeat(s, { ...member, memberId: 'nobody' }),
      'unreleased instance': (member) => heartbeat(s, successor(member)),
      async restart(member) {
        const next = successor(member);
        for (const each of [{ ...member, memberEpoch: -2 }, next, member]) await heartbeat(s, each);
        await reconcile(s, [next], 2);
      },
      async unsubscribe(member) {
        await heartbeat(s, Object.assign(member, { subscribedTopicNames: [] }));
        await reconcile(s, [member], 0);
      },
      async administration({ groupId }) {
        await listGroup(s, groupId);
        await s.call(DeleteGroups, { groupsNames: [groupId] });
        await s.call(OffsetDelete, { groupId, topics: [offsetEntry(s, topic)] });
        await s.call(ConsumerGroupDescribe, { groupIds: [s.pick('missing', '')] });
        await s.call(DescribeGroups, { groups: [groupId] });
      },
      'classic member': ({ groupId }) => {
        const protocols = [{ name: 'range', metadata: encodeSubscription([topic.name]) }];
        return s.call(
          JoinGroup,
          { groupId, protocolType: 'consumer', protocols, sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 10_000 },
          3,
        );
      },
    },
    async (variant) => {
      const member = newMember(s, s.name(), topic, { instanceId: 'static' });
      await heartbeat(s, member);
      await reconcile(s, [member], 2);
      await variant(member);
    },
  );
}

export async function reassignments(s) {
  let count = s.int(1, 5);
  const [topic, groupId, serverAssignor] = [await createTopic(s, count), s.name(), s.pick(null, 'range')];
  const members = [];
  const join = () => {
    members.push(newMember(s, groupId, topic, { serverAssignor }));
    return heartbeat(s, members.at(-1));
  };
  const leave = () => heartbeat(s, { ...members.splice(s.int(0, members.length - 1), 1)[0], memberEpoch: -1 });
  const rejoin = () => heartbeat(s, Object.assign(s.pick(...members), { memberEpoch: 0, topicPartitions: [] }));
  const grow = () =>
    s.call(CreatePartitions, { topics: [{ name: topic.name, count: ++count, assignments: null }], timeoutMs });
  const recreate = async () => {
    await deleteTopics(s, [topic.name]);
    await createTopic(s, ++count, {}, topic.name);
  };
  for (const _ of range(12)) {
    await (members.length < 2 ? join : s.pick(join, leave, rejoin, grow, recreate))();
    await reconcile(s, members, count);
    await commit(s, committer(s.pick(...members)), topic, {}, 9);
    await fetchOffsets(s, groupId);
  }
}

/** Both servers remove a silent member after 45 s, and give its partitions to the other. */
export async function sessionTimeout(s) {
  const [topic, groupId] = [await createTopic(s, 2), s.name()];
  const [survivor, silent] = range(2).map(() => newMember(s, groupId, topic));
  for (const member of [survivor, silent]) await heartbeat(s, member);
  await reconcile(s, [survivor, silent], 2);
  await reconcile(s, [survivor], 2);
  await heartbeat(s, silent);
  await commit(s, committer(silent), topic, {}, 9);
}
