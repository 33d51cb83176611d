/** Starts brokers, with broker 1 on a disk that the test can fail, and creates the partition `faulty-0`. */
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { BatchBuilder, joinFrame, sealFrame } from '@fleetmq/record';
import { nodeChecksum } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { FaultyDisk } from './faulty-disk.ts';
import { TestFleet, withoutJournal } from './fleet.ts';
import { record } from './one-broker.ts';

export const topicPartition = { topic: 'faulty', partition: 0 };

export async function fleetWithFaults(ids: readonly number[]): Promise<{ fleet: TestFleet; disk: FaultyDisk }> {
  const fleet = await TestFleet.start(
    ids.filter((id) => id !== 1),
    withoutJournal,
  );
  const disk = new FaultyDisk();
  await fleet.startBroker(1, {}, { wrapDisk: disk.wrap });
  fleet.controller.createTopic('faulty', ids);
  const replica = () => fleet.broker(1).partitions.byName('faulty', 0);
  await waitFor('it leads', () => replica()?.state.leader?.servable === true);
  return { fleet, disk };
}

/** Returns a frame with one record, as a leader stores it. */
export function frameOf(baseOffset: number, leaderEpoch: number): Uint8Array {
  const builder = new BatchBuilder();
  builder.append(undefined, new TextEncoder().encode(`${baseOffset} of ${leaderEpoch}`), undefined, 1);
  const batch = { bytes: builder.build({}, nodeChecksum).bytes, recordCount: 1 };
  return joinFrame(sealFrame(batch, { baseOffset, leaderEpoch, appendTimeMs: 1 }, nodeChecksum));
}

export const produce = (fleet: TestFleet, text: string, acks: AcknowledgmentLevel = AcknowledgmentLevel.ACK_ALL) =>
  fleet.clients(1).producer.produce({ topicPartition, records: [record(text)], acks });

/** Makes broker 1 follow a broker 2 that is not running. The test builds the leader's messages itself. */
export async function followByHand(fleet: TestFleet, disk = new FaultyDisk()) {
  await fleet.startBroker(1, {}, { wrapDisk: disk.wrap });
  const { topicId } = fleet.controller.createTopic('faulty', [2, 1]);
  const replica = () => fleet.broker(1).partitions.byName('faulty', 0);
  await waitFor('it follows', () => replica()?.log !== undefined && replica()?.state.leaderId === 2);
  const { replication } = fleet.clients(1, 'internal');
  const { clusterId } = fleet.controller.image.cluster;
  const send = (leaderEpoch: number, baseOffset: number, frames: readonly Uint8Array[], previousEpoch = 0) => {
    const place = { clusterId, topicId, leaderId: 2, leaderBrokerEpoch: 1_000n, targetId: 1 };
    const batches = Buffer.concat(frames);
    const leaderEndOffset = BigInt(baseOffset + frames.length);
    return replication.replicateData({
      ...place,
      leaderEpoch,
      previousEpoch,
      batches,
      leaderEndOffset,
      baseOffset: BigInt(baseOffset),
    });
  };
  return { replica, send };
}
