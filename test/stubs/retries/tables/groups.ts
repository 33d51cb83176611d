/** The calls of consumer groups. */
import { createTopic, membersOf, offsetsOf, partitionOf, type Row } from '../testing/rows.ts';

async function join(rpc, name: string) {
  const { memberId, memberEpoch } = await rpc.JoinGroup({ groupId: name, topics: [name] });
  return { groupId: name, memberId, memberEpoch };
}

function commitOf(name: string, offset: number): object {
  return { groupId: name, offsets: [{ topicPartition: partitionOf(name), offset }] };
}

function stateOf(rpc, name: string): () => Promise<unknown> {
  return async () => [await membersOf(rpc, name), await offsetsOf(rpc, name)];
}

/** The group has an offset, and no members. */
function onGroup(requestOf: (name: string, rpc) => object | Promise<object>): Row['prepare'] {
  return async ({ rpc }, name) => {
    await createTopic(rpc, name, ['a', 'b', 'c']);
    await rpc.CommitOffsets(commitOf(name, 1));
    return { request: await requestOf(name, rpc), state: stateOf(rpc, name) };
  };
}

function onPull(fieldsOf: (first: () => Promise<string>) => Promise<object>): Row['prepare'] {
  return async ({ rpc }, name) => {
    await createTopic(rpc, name, ['a', 'b', 'c']);
    const pull = { topic: name, group: name, maxMessages: 1, asText: true, wait: { seconds: 1 } };
    return {
      request: { ...pull, ...(await fieldsOf(async () => (await rpc.Pull(pull)).cursor)) },
      state: stateOf(rpc, name),
      resume: ({ cursor }) => rpc.Pull({ ...pull, cursor }),
    };
  };
}

export const rows: Row[] = [
  {
    method: 'ConsumerService.JoinGroup',
    needs: 'member_id',
    varying: ['memberEpoch'],
    async prepare({ rpc }, name) {
      await createTopic(rpc, name, ['a']);
      return {
        request: { groupId: name, topics: [name], memberId: 'chosen' },
        state: stateOf(rpc, name),
        resume: ({ memberId, memberEpoch }) =>
          rpc.CommitOffsets({ ...commitOf(name, 1), memberId, memberEpoch, inlineErrors: true }),
      };
    },
  },
  {
    method: 'ConsumerService.GroupHeartbeat',
    variant: 'that receives a partition',
    async prepare({ rpc }, name) {
      await createTopic(rpc, name, ['a']);
      const leaving = await join(rpc, name);
      const member = await join(rpc, name);
      await rpc.LeaveGroup(leaving);
      return {
        request: member,
        state: stateOf(rpc, name),
        resume: ({ memberEpoch }) => rpc.CommitOffsets({ ...commitOf(name, 1), ...member, memberEpoch }),
      };
    },
  },
  {
    method: 'ConsumerService.LeaveGroup',
    doneCode: 'UNKNOWN_MEMBER',
    prepare: onGroup((name, rpc) => join(rpc, name)),
  },
  {
    method: 'ConsumerService.RemoveMember',
    doneCode: 'UNKNOWN_MEMBER',
    prepare: onGroup((name, rpc) => join(rpc, name)),
  },
  {
    method: 'ConsumerService.CommitOffsets',
    prepare: onGroup(async (name, rpc) => ({ ...commitOf(name, 2), ...(await join(rpc, name)) })),
  },
  { method: 'ConsumerService.ResetOffsets', prepare: onGroup((groupId) => ({ groupId, position: { offset: 2 } })) },
  {
    method: 'ConsumerService.DeleteOffsets',
    doneCode: 'GROUP_NOT_FOUND',
    varying: ['offsets'],
    prepare: onGroup((name) => ({ groupId: name, topic: name })),
  },
  { method: 'ConsumerService.DeleteGroup', doneCode: 'GROUP_NOT_FOUND', prepare: onGroup((groupId) => ({ groupId })) },
  {
    method: 'MessageService.Pull',
    variant: 'of a new member',
    needs: 'member_id',
    upstream: ['JoinGroup', 'GroupHeartbeat', 'CommitOffsets'],
    prepare: onPull(async () => ({ memberId: 'chosen' })),
  },
  {
    method: 'MessageService.Pull',
    variant: 'with a cursor',
    upstream: ['CommitOffsets', 'GroupHeartbeat'],
    prepare: onPull(async (first) => ({ cursor: await first() })),
  },
  {
    method: 'MessageService.Pull',
    variant: 'that leaves',
    upstream: ['CommitOffsets', 'LeaveGroup'],
    prepare: onPull(async (first) => ({ cursor: await first(), leave: true })),
  },
];
