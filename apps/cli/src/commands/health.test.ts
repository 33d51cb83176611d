import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create } from '@bufbuild/protobuf';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { DescribeClusterResponseSchema } from '@fleetmq/gen/controller/admin';
import { reportOf } from './health.ts';
import { omittedCorruption } from './health-fallback.ts';
import { judgeOnlyNodes, reportWith } from './health-report.ts';

const leader = { controllerId: 1, leader: true, voter: true, active: true, matchIndex: 90n };
const broker = (id: number, state: BrokerState) => ({ broker: { id }, state });

test('a cluster is judged by what its controllers report', () => {
  const follower = { controllerId: 2, voter: true, active: true, matchIndex: 88n };
  const cases = [
    [{ controllers: [leader, follower], brokers: [broker(1, BrokerState.ACTIVE)] }, []],
    [{ controllers: [leader, { ...follower, active: false }] }, ['controller 2 is unreachable']],
    [
      { controllers: [leader, { ...follower, voter: false, promoting: true }] },
      ['controller 2 is catching up: 2 entries behind'],
    ],
    [{ controllers: [leader, { ...follower, voter: false }] }, []],
    [{ controllers: [leader], brokers: [] }, ['the cluster has no brokers']],
    [{ controllers: [leader], lostMetadata: 'it is lost' }, ['no change is accepted, because it is lost']],
    [
      { controllers: [leader], deletionPausedBrokers: [2] },
      [
        "retention and compaction are paused on broker 2: check the topics' settings, then delete the file deletion-paused in its data directory",
      ],
    ],
    [{ controllers: [leader], brokers: [broker(7, BrokerState.FENCED)] }, ['broker 7 is fenced']],
    [
      { controllers: [leader], offlinePartitionCount: 3, underReplicatedPartitionCount: 4 },
      ['3 partitions without a leader', '4 under-replicated partitions'],
    ],
    [
      {
        controllers: [leader],
        failedReplicas: [{ topicPartition: { topic: 'orders', partition: 3 }, brokerId: 2, reason: 'EIO' }],
      },
      ['the log of orders-3 on broker 2 has failed: EIO'],
    ],
  ] as const;
  for (const [cluster, problems] of cases) {
    const report = reportOf(
      create(
        DescribeClusterResponseSchema,
        structuredClone({ brokers: [broker(1, BrokerState.ACTIVE)], ...cluster }) as never,
      ),
    );
    assert.deepEqual(report.problems, problems);
    assert.equal(report.healthy, problems.length === 0);
    assert.equal(report.leaderId, 1);
    assert.deepEqual(judgeOnlyNodes(report), report);
  }
});

test('--nodes judges by the code, and judges an unknown code by its subject', () => {
  const cases = [
    ['BATCH_CORRUPT', 'cluster', false],
    ['TOPIC_UNAVAILABLE', 'topic orders', false],
    ['SCHEDULE_FAILING', 'cluster', true],
    ['LIMIT_REACHED', 'broker 1', true],
    ['BACKUP_FAILING', 'cluster', true],
    ['OF_A_LATER_RELEASE', 'broker 1', false],
    ['OF_A_LATER_RELEASE', 'queue emails', true],
  ];
  for (const [code, subject, isHealthy] of cases) {
    const report = reportWith([{ code, subject, message: code, unhealthy: true }], undefined);
    assert.equal(judgeOnlyNodes(report).healthy, isHealthy, `${code} of ${subject}`);
  }
});

test('a corrupt batch that a gateway of 0.5.0 omits is derived from the failed replicas, without its topic', () => {
  const failedReplicas = [{ topicPartition: { topic: 'orders', partition: 3 }, brokerId: 2, reason: 'orders is bad' }];
  const cluster = create(DescribeClusterResponseSchema, { failedReplicas });
  const omitted = omittedCorruption(cluster, []);
  assert.deepEqual(reportWith(omitted, cluster).problems, ['BATCH_CORRUPT affects 1 topic that you may not describe']);
  assert.doesNotMatch(JSON.stringify(omitted), /orders/);
  assert.deepEqual(omittedCorruption(cluster, omitted), []);
  assert.deepEqual(omittedCorruption(cluster, [{ code: 'LOG_FAILED', subject: 'broker 2' }]), []);
});
