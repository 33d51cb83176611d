/**
 * Tests elections, commands, restarts, snapshots and watches with in-process controllers, over real sockets and disks
 * (P10, P24).
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { ControllerRaftService } from '@fleetmq/gen/controller/raft';
import { MetadataWatch } from '@fleetmq/metadata/link';
import { DomainError, seededRandom } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { registerBroker, rejectsWith, TestCluster } from './testing/cluster.ts';

describe('three controllers', () => {
  test('agree on the cluster ID, brokers and topics, and followers redirect to the leader', async () => {
    await using cluster = await TestCluster.start({ count: 3 });
    const leader = await cluster.leader();
    const leaderId = leader.node.controllerId;
    for (const brokerId of [1, 2, 3]) await registerBroker(cluster, brokerId);
    const admin = cluster.client(AdminService, leaderId);
    const { topic } = await admin.createTopic({ name: 'orders', partitionCount: 6 });
    assert.equal(topic?.partitions.length, 6);
    assert.deepEqual(
      topic.partitions.map(({ leaderId, replicas }) => [leaderId, [...replicas].sort()]),
      topic.partitions.map(({ replicas }) => [replicas[0], [1, 2, 3]]),
    );
    await rejectsWith(admin.createTopic({ name: 'orders' }), 'TOPIC_ALREADY_EXISTS');
    await rejectsWith(admin.createTopic({ name: 'no spaces' }), 'INVALID_REQUEST');
    await rejectsWith(admin.createTopic({ name: 'x', replicationFactor: 4 }), 'INVALID_REPLICATION_FACTOR');
    await rejectsWith(admin.createTopic({ name: 'x', config: { nonsense: '1' } }), 'INVALID_CONFIG');
    await rejectsWith(
      admin.createTopic({ name: 'x', replicationFactor: 1, config: { 'min.insync.replicas': '2' } }),
      'INVALID_CONFIG',
    );
    const dryRun = await admin.createTopic({ name: 'later', validateOnly: true });
    assert.equal(dryRun.topic?.partitions.length, 1);
    await rejectsWith(admin.describeTopic({ name: 'later' }), 'TOPIC_NOT_FOUND');

    const follower = cluster.ids.find((id) => id !== leaderId) as number;
    const hint = `${leaderId}@127.0.0.1:${leader.listeners.internal.port}`;
    await assert.rejects(cluster.client(AdminService, follower).describeTopic({ name: 'orders' }), (error) => {
      return error instanceof DomainError && error.code === 'NOT_LEADER' && error.leaderHint === hint;
    });
    await waitFor('equal metadata everywhere', () => {
      const states = cluster.running.map(({ node }) => Buffer.from(node.stateMachine.snapshotBytes()).toString('hex'));
      return new Set(states).size === 1 && leader.node.stateMachine.view.topics().length === 1;
    });
    const described = await admin.describeCluster({});
    assert.equal(described.controllers.filter((each) => each.leader && each.voter).length, 1);
    assert.equal(described.partitionCount, 6);
  });

  test('P24: a killed leader is replaced and nothing is lost, even across restarts', async () => {
    await using cluster = await TestCluster.start({ count: 3 });
    await registerBroker(cluster, 1);
    const first = await cluster.leader();
    const firstId = first.node.controllerId;
    await cluster.client(AdminService, firstId).createTopic({ name: 'kept' });
    await cluster.stopOne(firstId, 'kill');
    const second = await cluster.leader();
    assert.notEqual(second.node.controllerId, firstId);
    const admin = cluster.client(AdminService, second.node.controllerId);
    assert.equal((await admin.describeTopic({ name: 'kept' })).topic?.name, 'kept');
    await admin.createTopic({ name: 'meanwhile' });

    const returned = await cluster.startOne(firstId);
    await waitFor('the returned node to catch up', () => returned.node.stateMachine.view.topics().length === 2);
    for (const id of cluster.ids) await cluster.stopOne(id, 'kill');
    await Promise.all(cluster.ids.map((id) => cluster.startOne(id)));
    const third = await cluster.leader();
    const names = third.node.stateMachine.view.topics().map(({ name }) => name);
    assert.deepEqual(names, ['kept', 'meanwhile']);
  });

  test('a follower that was down for too long catches up from a snapshot', async () => {
    await using cluster = await TestCluster.start({ count: 3, snapshotEntries: 20 });
    await registerBroker(cluster, 1);
    const leader = await cluster.leader();
    const away = cluster.ids.find((id) => id !== leader.node.controllerId) as number;
    await cluster.stopOne(away, 'kill');
    const admin = cluster.client(AdminService, leader.node.controllerId);
    for (let number = 0; number < 60; number++) await admin.createTopic({ name: `topic-${number}` });
    await waitFor('a compacted log', () => leader.node.quorum.report().firstIndex > 40);
    const returned = await cluster.startOne(away);
    await waitFor('the returned node to catch up', () => returned.node.stateMachine.view.topics().length === 60);
    assert.ok(returned.node.quorum.report().firstIndex > 40, 'it has got a snapshot');
    assert.deepEqual(returned.node.stateMachine.snapshotBytes(), leader.node.stateMachine.snapshotBytes());
    await cluster.stopOne(away, 'kill');
    const again = await cluster.startOne(away);
    assert.equal(again.node.stateMachine.view.topics().length, 60);
  });

  test('a snapshot that is built in slices while the metadata changes holds the state at its index', async () => {
    await using cluster = await TestCluster.start({ count: 1, snapshotEntries: 30 });
    const broker = await registerBroker(cluster, 1);
    using _heartbeats = broker.heartbeats();
    const { node } = await cluster.leader();
    const admin = cluster.client(AdminService, node.controllerId);
    for (let number = 0; number < 4; number++) await admin.createTopic({ name: `t${number}`, partitionCount: 3_000 });
    const before = node.storage.currentSnapshot().index;
    await waitFor(
      'a snapshot',
      async () => {
        const set = { 'retention.ms': String(1_000 + node.stateMachine.appliedIndex) };
        await admin.alterTopicConfig({ name: `t${node.stateMachine.appliedIndex % 4}`, set });
        return node.storage.currentSnapshot().index > before;
      },
      { retryErrors: true },
    );
    const state = Buffer.from(node.stateMachine.snapshotBytes());
    await cluster.stopOne(1, 'kill');
    // The restart loads the snapshot and replays the log after it.
    const again = await cluster.startOne(1);
    assert.ok(again.node.storage.currentSnapshot().index > before);
    await waitFor('the log to be applied', () => again.node.leadership.isReady);
    assert.deepEqual(Buffer.from(again.node.stateMachine.snapshotBytes()), state);
  });

  test('J24: a watch resumes from its version on another controller, without gaps or duplicates', async () => {
    await using cluster = await TestCluster.start({ count: 3 });
    await registerBroker(cluster, 1);
    const leader = await cluster.leader();
    const controllers = cluster.ids.map((id) => cluster.addressOf(id));
    const versions: number[] = [];
    await using watch = new MetadataWatch({
      controllers,
      transportOf: ({ host, port }) => cluster.pool.get(`http://${host}:${port}`),
      watcher: 'test',
      clock: nodeClock,
      timers: nodeTimers,
      random: seededRandom(1),
    });
    watch.onChange((_, version) => versions.push(version));
    watch.start();
    await watch.waitForVersion(leader.node.stateMachine.view.version, AbortSignal.timeout(120_000));
    const names = (): string[] => watch.image.topics().map(({ name }) => name);
    const expected: string[] = [];
    for (const id of cluster.ids) {
      const { node } = await cluster.leader();
      const name = `after-${id}`;
      const { metadataVersion } = await cluster.client(AdminService, node.controllerId).createTopic({ name });
      expected.push(name);
      await watch.waitForVersion(Number(metadataVersion), AbortSignal.timeout(120_000));
      assert.deepEqual(names(), expected);
      await cluster.stopOne(id, 'stop');
      await cluster.startOne(id);
    }
    assert.deepEqual(
      versions,
      [...new Set(versions)].sort((left, right) => left - right),
    );
    assert.equal(watch.image.broker(1 as never)?.brokerId, 1);
    // This cluster's versions mean nothing to a watcher that has another cluster's metadata.
    const brokers = cluster.client(ControllerBrokerService, 1);
    const stranger = brokers.watchMetadata({ fromVersion: 3n, clusterId: 'other' })[Symbol.asyncIterator]();
    await rejectsWith(stranger.next(), 'WRONG_CLUSTER');
  });

  test('a leader transfers leadership before it stops', async () => {
    await using cluster = await TestCluster.start({ count: 3 });
    const leader = await cluster.leader();
    const { term } = leader.node.leadership;
    await cluster.stopOne(leader.node.controllerId, 'stop');
    await cluster.leader();
    // There was exactly one election, and none that timed out and failed.
    assert.ok(cluster.running.every(({ node }) => node.leadership.term === term + 1));
  });

  test('leadership is transferred on request', async () => {
    await using cluster = await TestCluster.start({ count: 3 });
    const leader = await cluster.leader();
    const target = cluster.ids.find((id) => id !== leader.node.controllerId) as number;
    const raft = cluster.client(ControllerRaftService, leader.node.controllerId);
    const moved = await raft.transferControllerLeadership({ targetId: target });
    assert.equal(moved.leaderId, target);
    await cluster.leader();
    const { configuration, peers } = await cluster
      .client(ControllerRaftService, target)
      .getConfiguration({ linearizable: true });
    assert.deepEqual(configuration?.voters, [1, 2, 3]);
    assert.equal(peers.length, 3);
    assert.ok(configuration.peers.every(({ host }) => host === '127.0.0.1'));
  });

  test('Raft messages from non-members are refused', async () => {
    await using cluster = await TestCluster.start({ count: 3 });
    await registerBroker(cluster, 1);
    const { node } = await cluster.leader();
    const { clusterId } = node.stateMachine.view.cluster;
    // Send to a follower, using the leader's ID.
    const senderId = node.controllerId;
    const targetId = cluster.ids.find((id) => id !== senderId) as number;
    const raft = cluster.client(ControllerRaftService, targetId);
    const vote = { term: 99n, candidateId: String(senderId), lastLogIndex: 99n, lastLogTerm: 99n };
    const good = { clusterId, senderId, targetId, senderDiskId: 'another disk' };
    await waitFor('the follower to know its leader', () => cluster.one(targetId).node.identity.diskOf(senderId));
    await rejectsWith(raft.requestVote({ ...vote }), 'INVALID_REQUEST');
    await rejectsWith(raft.requestVote({ ...vote, envelope: { ...good, clusterId: 'x' } }), 'WRONG_CLUSTER');
    await rejectsWith(raft.requestVote({ ...vote, envelope: { ...good, targetId: senderId } }), 'WRONG_TARGET');
    // The sender is unknown to this node, and its log is not ahead.
    const nobody = { ...vote, lastLogIndex: 1n, lastLogTerm: 1n, envelope: { ...good, senderId: 9 } };
    await rejectsWith(raft.requestVote(nobody), 'UNAUTHORIZED');
    await rejectsWith(
      raft.requestVote({
        ...nobody,
        lastLogIndex: 99n,
        lastLogTerm: 99n,
        envelope: { ...nobody.envelope, clusterId: '' },
      }),
      'UNAUTHORIZED',
    );
    await rejectsWith(
      raft.requestVote({ ...vote, envelope: { ...good, targetDiskId: 'not this one' } }),
      'WRONG_TARGET',
    );
    // The sender has a wiped disk under its old ID.
    await rejectsWith(raft.requestVote({ ...vote, envelope: good }), 'UNAUTHORIZED');
    await rejectsWith(raft.requestVote({ ...vote, version: { major: 2 } }), 'UNSUPPORTED_VERSION');
    await rejectsWith(raft.timeoutNow({ term: 1n, envelope: good }), 'UNAUTHORIZED');
  });

  test('P24: a controller with a wiped disk and its old ID does not count as a member', async () => {
    await using cluster = await TestCluster.start({ count: 3 });
    await registerBroker(cluster, 1);
    const leader = await cluster.leader();
    const leaderId = leader.node.controllerId;
    const [wiped, other] = cluster.ids.filter((id) => id !== leaderId) as [number, number];
    await waitFor('every disk to be agreed on', () =>
      cluster.running.every(
        ({ node }) => node.stateMachine.membership.members.filter(({ diskId }) => diskId !== '').length === 3,
      ),
    );
    await cluster.stopOne(wiped, 'kill');
    await cluster.stopOne(other, 'kill');
    await cluster.wipe(wiped);
    await cluster.startOne(wiped);
    await waitFor('check-quorum to depose the leader', () => !leader.node.leadership.isLeader);
    const { term } = leader.node.leadership;
    const admin = cluster.client(AdminService, leaderId);
    await rejectsWith(admin.createTopic({ name: 'lost' }), 'NOT_LEADER');
    await cluster.startOne(other);
    await cluster.leader();
    assert.ok(leader.node.leadership.term > term);
    assert.equal(cluster.one(wiped).node.stateMachine.view.brokers().length, 0);
  });

  test('requests are not served without a quorum, and succeed again once it returns', async () => {
    await using cluster = await TestCluster.start({ count: 3 });
    await registerBroker(cluster, 1);
    const leader = await cluster.leader();
    const others = cluster.ids.filter((id) => id !== leader.node.controllerId);
    for (const id of others) await cluster.stopOne(id, 'kill');
    const admin = cluster.client(AdminService, leader.node.controllerId);
    await assert.rejects(admin.createTopic({ name: 'lost' }, { timeoutMs: 5_000 }), (error) => {
      return error instanceof DomainError && ['TIMEOUT', 'NOT_LEADER', 'PROPOSAL_DROPPED'].includes(error.code);
    });
    await waitFor('check-quorum to depose the leader', () => !leader.node.leadership.isLeader);
    assert.equal(leader.isReady, false);
    await cluster.startOne(others[0] as number);
    const next = await cluster.leader();
    await cluster.client(AdminService, next.node.controllerId).createTopic({ name: 'found' });
  });
});

describe('a single controller that crashes', () => {
  test('J21: acknowledged changes survive a crash at any step of the driver', async () => {
    const steps = Array.from({ length: 24 }, (_, position) => position + 1);
    for (let from = 0; from < steps.length; from += 8) await Promise.all(steps.slice(from, from + 8).map(dieAt));
  });

  async function dieAt(step: number): Promise<void> {
    const crash = { left: step, fatal: 0 };
    const failpoint = (): void => {
      if (--crash.left === 0) throw new Error('the planned death');
    };
    const ports = { failpoint, onFatal: () => crash.fatal++ };
    await using cluster = await TestCluster.start({ count: 1, snapshotEntries: 10, ports });
    const answered: string[] = [];
    try {
      await registerBroker(cluster, 1, () => crash.fatal > 0);
      for (let number = 0; number < 20; number++) {
        await cluster.client(AdminService, 1).createTopic({ name: `t-${number}` }, { timeoutMs: 2_000 });
        answered.push(`t-${number}`);
      }
    } catch (error) {
      assert.equal(crash.fatal, 1, `step ${step}: ${String(error)}`);
    }
    await cluster.stopOne(1, 'kill');
    const restarted = await cluster.startOne(1);
    await cluster.leader();
    const names = restarted.node.stateMachine.view.topics().map(({ name }) => name);
    const lost = answered.filter((name) => !names.includes(name));
    assert.deepEqual(lost, [], `step ${step}`);
    assert.ok(names.length <= answered.length + 1);
  }
});
