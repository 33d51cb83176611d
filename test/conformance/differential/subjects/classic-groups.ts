/** Groups of the classic protocol. Every rebalance is driven to its end, so that only `sessionTimeouts` depends on a timer. */
import { encodeAssignment, encodeSubscription } from '@fleetmq/kafka';
import {
  DeleteGroups,
  DescribeGroups,
  Heartbeat,
  JoinGroup,
  LeaveGroup,
  OffsetCommit,
  OffsetDelete,
  SyncGroup,
} from '@fleetmq/kafka/messages';
import { commit, fetchOffsets, listGroup, offsetEntry } from '../groups.ts';
import { errorsIn } from '../normalize.ts';
import { range } from '../session.ts';
import { createTopic } from '../topics.ts';

/** A member has the fields of all its requests. */
function newMember(s, groupId, topic, fields = {}) {
  const protocols = [{ name: 'range', metadata: encodeSubscription([topic.name]) }];
  const timeouts = { sessionTimeoutMs: 120_000, rebalanceTimeoutMs: 120_000 };
  return {
    alias: s.name(),
    groupId,
    memberId: '',
    groupInstanceId: null,
    protocolType: 'consumer',
    protocols,
    ...timeouts,
    ...fields,
  };
}

const generation = (id) => ({ generationId: id, generationIdOrMemberEpoch: id });
const staticSince = { JoinGroup: 5, SyncGroup: 3, Heartbeat: 3, LeaveGroup: 3, OffsetCommit: 7 };
const versionFor = (s, api, member) =>
  s.version(api, member.groupInstanceId === null ? undefined : staticSince[api.name]);
const call = (s, api, member) => s.call(api, { members: [{ ...member }], ...member }, versionFor(s, api, member));
const describe = (s, { groupId }) =>
  s.call(DescribeGroups, { groups: [groupId], includeAuthorizedOperations: s.pick(true, false) });

/** Joins as a client does, with a second request if the server first assigns an ID. */
async function join(s, member) {
  const version = versionFor(s, JoinGroup, member);
  const response = await s.record(JoinGroup, { ...member }, version, async () => {
    const first = await s.send(JoinGroup, member, version);
    return errorsIn(first).includes('MEMBER_ID_REQUIRED')
      ? s.send(JoinGroup, { ...member, memberId: first.memberId }, version)
      : first;
  });
  if (response.errorCode !== 0) return;
  s.alias(response.memberId, member.alias);
  Object.assign(member, { memberId: response.memberId, ...generation(response.generationId) });
}

/** The first member is the leader. */
async function sync(s, members, topic) {
  const assignments = members.map(({ memberId }, partition) => ({
    memberId,
    assignment: encodeAssignment([{ topic: topic.name, partition }]),
  }));
  for (const member of members)
    await call(s, SyncGroup, {
      ...member,
      protocolName: 'range',
      assignments: member === members[0] ? assignments : [],
    });
}

export async function joins(s) {
  const topic = await createTopic(s);
  await s.each(
    {
      'empty group ID': { groupId: '' },
      'unknown member': { memberId: 'nobody' },
      'invalid session timeout': { sessionTimeoutMs: s.pick(-1, 0, 999, 1_800_001) },
      'short session timeout': { sessionTimeoutMs: 5_999 },
      'longest timeouts': { sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: 2 ** 31 - 1 },
      'no protocol type': { protocolType: '' },
      'no protocols': { protocols: [] },
      'many protocols': {
        protocols: range(s.pick(32, 33)).map((index) => ({ name: `p${index}`, metadata: s.bytes(2) })),
      },
      'opaque metadata': {
        protocolType: s.pick('connect', 'consumer'),
        protocols: [{ name: 'p', metadata: s.bytes(s.int(0, 9)) }],
      },
      'many topics': {
        protocols: [
          { name: 'range', metadata: encodeSubscription(range(s.pick(1_001, 10_001)).map((index) => `t${index}`)) },
        ],
      },
      'instance ID': { groupInstanceId: s.pick('a', 'x'.repeat(249)) },
    },
    async (fields) => {
      const member = newMember(s, s.name(), topic, fields);
      await join(s, member);
      if (member.generationId === undefined) return;
      await describe(s, member);
      await call(s, LeaveGroup, member);
    },
  );
  await s.case('first request', () => s.call(JoinGroup, newMember(s, s.name(), topic), s.version(JoinGroup, 4)));
}

export async function wrongMembers(s) {
  const topic = await createTopic(s);
  await s.each(
    {
      'unknown member': { memberId: 'nobody', groupInstanceId: null },
      'no member': { memberId: '', groupInstanceId: null, ...generation(-1) },
      'wrong generation': generation(s.pick(-1, 0, 2)),
      'unknown group': { groupId: 'missing' },
      'unknown instance': { groupInstanceId: 'other' },
      'fenced instance': { memberId: 'nobody' },
      'only the instance': { memberId: '' },
      'no instance': { groupInstanceId: null },
      'wrong protocol': { protocolName: 'other' },
    },
    async (fields) => {
      const member = newMember(s, s.name(), topic, { groupInstanceId: 'static' });
      await join(s, member);
      await sync(s, [member], topic);
      await call(s, OffsetCommit, { ...member, topics: [offsetEntry(s, topic)] });
      for (const api of [Heartbeat, SyncGroup, OffsetCommit, LeaveGroup]) {
        await call(s, api, { ...member, protocolName: 'range', topics: [offsetEntry(s, topic)], ...fields });
      }
      await describe(s, member);
    },
  );
}

export async function rebalances(s) {
  const [topic, other, groupId] = [await createTopic(s, 4), await createTopic(s), s.name()];
  const members = [];
  await commit(s, { groupId }, topic);
  const probe = async () => {
    for (const _ of range(members.length > 0 ? 3 : 0)) {
      const member = s.pick(...members);
      await s.pick(
        () => call(s, Heartbeat, member),
        () => call(s, OffsetCommit, { ...member, topics: [offsetEntry(s, s.pick(topic, other))] }),
        () => fetchOffsets(s, groupId),
        () => describe(s, member),
        () => listGroup(s, groupId),
        () => s.call(DeleteGroups, { groupsNames: [groupId] }),
        () => s.call(OffsetDelete, { groupId, topics: [offsetEntry(s, s.pick(topic, other))] }),
        () =>
          join(
            s,
            newMember(s, groupId, topic, s.pick({ protocolType: 'connect' }, { protocols: [{ name: 'other' }] })),
          ),
      )();
    }
  };
  const rejoin = async () => {
    await probe();
    await Promise.all(members.map((member) => join(s, member)));
  };
  const add = async () => {
    const member = newMember(s, groupId, topic, { groupInstanceId: s.pick(null, s.name()) });
    const others = async () => {
      await s.until(
        'the new member',
        async () => (await s.send(DescribeGroups, { groups: [groupId] })).groups[0].members.length > members.length,
      );
      await rejoin();
    };
    await Promise.all([join(s, member), others()]);
    members.push(member);
  };
  const remove = async () => {
    // Kafka's choice of the next leader is arbitrary, so the leader leaves only if there is no choice.
    const [member] = members.splice(s.int(members.length > 2 ? 1 : 0, members.length - 1), 1);
    await call(s, LeaveGroup, member);
    await rejoin();
  };
  for (const _ of range(12)) {
    await (s.int(1, 3) >= members.length ? add() : remove());
    await probe();
    await sync(s, members, topic);
    await probe();
    await describe(s, { groupId });
  }
}

export async function lastMemberLeaves(s) {
  const [topic, groupId] = [await createTopic(s), s.name()];
  await commit(s, { groupId }, topic);
  for (const member of range(2).map(() => newMember(s, groupId, topic))) {
    await join(s, member);
    await call(s, LeaveGroup, member);
    await describe(s, member);
  }
}

export async function staticRestart(s) {
  const topic = await createTopic(s);
  const groupId = s.name();
  const [old, restarted] = ['old', 'restarted'].map((alias) =>
    newMember(s, groupId, topic, { alias, groupInstanceId: 'static' }),
  );
  for (const member of [old, restarted]) {
    await join(s, member);
    await sync(s, [member], topic);
  }
  await call(s, Heartbeat, old);
  await join(s, old);
  await describe(s, restarted);
}

/** One of two members falls silent, so the other must rebalance alone. 6 s is the shortest session that Kafka allows. */
export async function sessionTimeouts(s) {
  const topic = await createTopic(s, 2);
  await s.each({ dynamic: null, static: 'static' }, async (groupInstanceId) => {
    const groupId = s.name();
    const survivor = newMember(s, groupId, topic);
    const silent = newMember(s, groupId, topic, { groupInstanceId, sessionTimeoutMs: 6_000 });
    const untilRebalance = () =>
      s.until('a rebalance', async () => errorsIn(await s.send(Heartbeat, survivor)).includes('REBALANCE_IN_PROGRESS'));
    await join(s, survivor);
    await sync(s, [survivor], topic);
    const joining = join(s, silent);
    await untilRebalance();
    await Promise.all([joining, join(s, survivor)]);
    await sync(s, [survivor, silent], topic);

    await untilRebalance();
    await join(s, survivor);
    await sync(s, [survivor], topic);
    for (const api of [Heartbeat, SyncGroup, OffsetCommit, LeaveGroup]) {
      await call(s, api, { ...silent, protocolName: 'range', topics: [offsetEntry(s, topic)] });
    }
    await describe(s, survivor);
  });
}
