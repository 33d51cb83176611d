/** Gathers the cluster's state as the leader knows it, for DescribeCluster and for the leader's conditions. */
import { create } from '@bufbuild/protobuf';
import { type DescribeClusterResponse, SlowBrokerSchema } from '@fleetmq/gen/controller/admin';
import type { MetadataImage } from '@fleetmq/metadata';
import { describeCluster, type NodeDisk } from '../../wire/describe-cluster.ts';
import type { Quorum } from '../quorum/quorum.ts';
import type { Proposals } from '../raft/propose.ts';
import type { DiskReserve } from '../storage/disk-reserve.ts';
import type { BrokerSessions } from './broker-sessions.ts';

export interface DescribedParts {
  readonly image: () => MetadataImage;
  readonly sessions: BrokerSessions;
  readonly quorum: Quorum;
  readonly proposals: Pick<Proposals, 'suspension'>;
  readonly reserve: Pick<DiskReserve, 'freeBytesIfFull'>;
}

export function clusterDescription(parts: DescribedParts): DescribeClusterResponse {
  const { image, sessions, quorum, proposals } = parts;
  return {
    ...describeCluster(image(), quorum.report(), sessions.failedReplicas(), disksOf(parts)),
    lostMetadata: proposals.suspension?.message ?? '',
    deletionPausedBrokers: sessions.deletionPaused(),
    slowDiskBrokers: sessions.slow.withSlowDisks(),
    slowBrokers: sessions.slow.list().map((each) => create(SlowBrokerSchema, each)),
  };
}

/** Only the leader responds to DescribeCluster, so the reserve is the leader's. */
function disksOf({ image, sessions, quorum, reserve }: DescribedParts): NodeDisk[] {
  const leaderId = quorum.report().members.find(({ isLeader }) => isLeader)?.controllerId ?? 0;
  const brokers = image()
    .brokers()
    .map(
      (broker): NodeDisk => ({
        role: 'broker',
        nodeId: broker.brokerId,
        freeBytesIfFull: sessions.freeBytesIfFull(broker),
      }),
    );
  return [{ role: 'controller', nodeId: leaderId, freeBytesIfFull: reserve.freeBytesIfFull }, ...brokers];
}
