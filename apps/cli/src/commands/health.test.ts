import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create } from '@bufbuild/protobuf';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { DescribeClusterResponseSchema } from '@fleetmq/gen/controller/admin';
import { conditionOf } from '@fleetmq/shared';
import { clusterFindings } from '@fleetmq/shared/node';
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
    [{ controllers: [leader], brokers: [broker(7, BrokerState.FENCED)] }, ['broker 7 is fenced']],
    [
      { controllers: [leader], offlinePartitionCount: 3, underReplicatedPartitionCount: 4 },
      ['3 partitions without a leader', '4 under-replicated partitions'],
    ],
  ] as const;
  for (const [cluster, problems] of cases) {
    const fields = structuredClone({ brokers: [broker(1, BrokerState.ACTIVE)], ...cluster });
    const description = create(DescribeClusterResponseSchema, fields as never);
    const conditions = Array.from(clusterFindings(description), (finding) => conditionOf(finding, 'cluster', 0));
    const report = reportWith(conditions, description);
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
