/** The calls that change topics, brokers, controllers and servers. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { fenceSpareBroker } from '../testing/cluster.ts';
import { createTopic, partitionOf, type Row, writeOf } from '../testing/rows.ts';

const definition = { format: 2, content: Buffer.from('{"type":"object"}') };

function topicState(rpc, name: string): () => Promise<unknown> {
  return async () => (await rpc.DescribeTopic({ name })).topic;
}

function onTopic(requestOf: (name: string, rpc) => object | Promise<object>): Row['prepare'] {
  return async ({ rpc }, name) => {
    await createTopic(rpc, name);
    return { request: await requestOf(name, rpc), state: topicState(rpc, name) };
  };
}

/** The throttle is too low for the reassignment to finish. */
function onReassignment(isStarted: boolean): Row['prepare'] {
  return async ({ rpc }, name) => {
    await createTopic(rpc, name);
    for (let count = 0; count < 3; count++) await rpc.Produce(writeOf(name, 'x'.repeat(500_000)));
    const start = { partitions: [{ topicPartition: partitionOf(name), replicas: [2] }], bytesPerSecondMax: 1_024 };
    return {
      request: isStarted ? { reassignmentId: (await rpc.StartReassignment(start)).reassignmentId } : start,
      state: topicState(rpc, name),
      cleanUp: () => rpc.DeleteTopic({ name }),
    };
  };
}

/** The new controller is a listener that closes every connection, so it stays a learner. */
function onLearner(fields: object, isAdded = false): Row['prepare'] {
  return async ({ rpc }) => {
    const listener = createServer((socket) => socket.destroy()).unref();
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    const learner = {
      controllerId: 9,
      host: '127.0.0.1',
      port: listener.address().port,
      diskId: randomBytes(16).toString('hex'),
    };
    if (isAdded) await rpc.AddController(learner);
    async function state(): Promise<unknown[]> {
      const { controllers } = await rpc.ListControllers({});
      return controllers.map(({ controllerId, voter, promoting }) => [controllerId, voter, promoting]);
    }
    async function cleanUp(): Promise<void> {
      if ((await state()).length > 2) await rpc.RemoveController(learner);
      listener.close();
    }
    return { request: { ...learner, ...fields }, state, cleanUp };
  };
}

async function brokerState(rpc, brokerId: number): Promise<string | undefined> {
  const { brokers } = await rpc.DescribeCluster({});
  return brokers.find(({ broker }) => Number(broker.id) === brokerId)?.state;
}

async function countInvitations(server): Promise<number> {
  return (await server.ListServers({})).invitations.length;
}

export const rows: Row[] = [
  {
    method: 'AdminService.CreateTopic',
    needs: 'request_id',
    prepare: ({ rpc }, name) => ({
      request: { name, assignments: [{ replicas: [1] }], requestId: randomBytes(8).toString('hex') },
      state: topicState(rpc, name),
    }),
  },
  { method: 'AdminService.DeleteTopic', doneCode: 'TOPIC_NOT_FOUND', prepare: onTopic((name) => ({ name })) },
  {
    method: 'AdminService.AlterTopicConfig',
    prepare: onTopic((name) => ({ name, set: { 'retention.ms': '7200000' } })),
  },
  {
    method: 'AdminService.AddPartitions',
    doneCode: 'INVALID_REQUEST',
    async prepare({ rpc }, name) {
      await createTopic(rpc, name);
      return {
        request: { name, totalCount: 2 },
        state: async () => (await rpc.DescribeTopic({ name })).topic.partitions.length,
        cleanUp: () => rpc.DeleteTopic({ name }),
      };
    },
    varying: ['partitions'],
  },
  { method: 'AdminService.SetSchema', varying: ['unchanged'], prepare: onTopic((name) => ({ name, definition })) },
  {
    method: 'AdminService.DeleteSchema',
    doneCode: 'SCHEMA_NOT_FOUND',
    prepare: onTopic(async (name, rpc) => {
      await rpc.SetSchema({ name, definition });
      return { name };
    }),
  },
  {
    method: 'AdminService.AlterClusterConfig',
    prepare: ({ rpc }) => ({
      request: { set: { 'retention.ms': '7200000' } },
      state: () => rpc.DescribeClusterConfig({}),
      cleanUp: () => rpc.AlterClusterConfig({ remove: ['retention.ms'] }),
    }),
  },
  {
    method: 'AdminService.AlterClusterConfig',
    variant: 'with an expected version',
    doneCode: 'STALE_EPOCH',
    prepare: async ({ rpc }) => ({
      request: {
        set: { 'retention.ms': '7200000' },
        expectedVersion: (await rpc.DescribeClusterConfig({})).metadataVersion,
      },
      state: () => rpc.DescribeClusterConfig({}),
      cleanUp: () => rpc.AlterClusterConfig({ remove: ['retention.ms'] }),
    }),
  },
  {
    method: 'AdminService.UpdateFeatures',
    variant: 'at the highest levels',
    prepare: ({ rpc }) => ({ request: {}, resume: () => rpc.ListFeatures({}) }),
  },
  {
    method: 'AdminService.ElectLeaders',
    varying: ['oldLeaderId'],
    async prepare({ rpc }, name) {
      await rpc.CreateTopic({ name, assignments: [{ replicas: [1, 2] }] });
      return {
        request: { choices: [{ topicPartition: partitionOf(name), targetId: 2 }] },
        state: topicState(rpc, name),
        cleanUp: () => rpc.DeleteTopic({ name }),
      };
    },
  },
  { method: 'AdminService.StartReassignment', doneCode: 'REASSIGNMENT_IN_PROGRESS', prepare: onReassignment(false) },
  { method: 'AdminService.CancelReassignment', varying: ['cancelledPartitions'], prepare: onReassignment(true) },
  {
    method: 'AdminService.DrainBroker',
    prepare: ({ rpc }) => ({
      request: { brokerId: 2 },
      state: () => brokerState(rpc, 2),
      cleanUp: () => rpc.DrainBroker({ brokerId: 2, cancel: true }),
    }),
  },
  {
    method: 'AdminService.UnregisterBroker',
    doneCode: 'BROKER_NOT_FOUND',
    async prepare({ rpc, fleet }) {
      // With three brokers in service, the cluster would give the spare one replicas.
      await fleet.client.admin.drainBroker(2);
      await fleet.broker(3).start();
      await fenceSpareBroker(fleet);
      await fleet.client.admin.drainBroker(2, { cancel: true });
      return { request: { brokerId: 3 }, state: () => brokerState(rpc, 3) };
    },
  },
  { method: 'AdminService.AddController', varying: ['controllers'], prepare: onLearner({}) },
  { method: 'AdminService.ReplaceController', varying: ['controllers'], prepare: onLearner({ replacedId: 2 }) },
  {
    method: 'AdminService.RemoveController',
    varying: ['controllers'],
    doneCode: 'INVALID_REQUEST',
    prepare: onLearner({}, true),
  },
  {
    method: 'AdminService.TransferController',
    needs: 'target_id',
    varying: ['leaderId'],
    async prepare({ rpc }) {
      const isLeader = async (id: number): Promise<boolean> =>
        (await rpc.ListControllers({})).controllers.some(({ controllerId, leader }) => leader && controllerId === id);
      const targetId = (await isLeader(1)) ? 2 : 1;
      return { request: { targetId }, state: () => isLeader(targetId) };
    },
  },
  {
    method: 'AdminService.InviteServer',
    isUnsafe: true,
    async prepare({ server }) {
      const before = await countInvitations(server);
      return { request: {}, send: server.InviteServer, state: async () => (await countInvitations(server)) - before };
    },
  },
  {
    method: 'AdminService.RevokeInvitation',
    varying: ['revoked'],
    async prepare({ server }) {
      const before = await countInvitations(server);
      const { invitationId } = await server.InviteServer({});
      const state = async (): Promise<number> => (await countInvitations(server)) - before;
      return { request: { invitationId }, send: server.RevokeInvitation, state };
    },
  },
];
