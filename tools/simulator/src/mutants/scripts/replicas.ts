/** Scripts that create rare situations in a partition's replicas and their logs. */
import type { PartitionLog } from '@fleetmq/log';
import { idsOf } from '../../controllers/stage.ts';
import { repairDisk } from '../../disk.ts';
import { segmentsOf } from '../../fleet/checks/committed.ts';
import type { FleetSeedPart } from '../../fleet/seed.ts';
import type { Stage } from '../../fleet/stage.ts';
import { addressesOfBroker } from '../../fleet/world.ts';
import { damaged } from '../../rot.ts';

/** One producer, which keeps writing single records to a leader whose followers do not respond. */
export const unreplicatedWrites: FleetSeedPart = {
  producers: [{ acks: 'leader', viaGateway: false, compression: 'none' }],
  burstMax: 1,
  sendEveryMs: 100,
};

export async function failOverAfterDeletion(stage: Stage): Promise<void> {
  await stage.grow(50);
  const { leader } = stage;
  stage.cutOff(leader, stage.followers.flatMap(addressesOfBroker));
  stage.operator.deleteRecords(stage.partition, stage.committedEnd);
  await stage.pass(300);
  stage.kill(leader);
  await stage.failover(leader);
  await stage.pass(3_000);
}

/** DeleteRecords writes a checkpoint while one of the log's syncs stalls and further records wait. */
export async function losePowerAfterCheckpoint(stage: Stage): Promise<void> {
  await stage.grow(50);
  const { leader } = stage;
  const log = openLogOf(stage, leader);
  const { disk } = stage.broker(leader);
  await stage.when('the log is durable', () => log.durableEndOffset === log.endOffset);
  disk.syncMs = 10_000;
  await stage.when('a write is in flight', () => log.durableEndOffset < log.endOffset);
  await stage.pass(1);
  repairDisk(disk);
  const { endOffset } = log;
  await stage.until('further records wait', () => log.endOffset > endOffset);
  stage.operator.deleteRecords(stage.partition, stage.committedEnd);
  await stage.pass(300);
  stage.cutPower(leader);
  await restart(stage, leader);
}

/** The leader loses power, and the middle of its last write is lost. The seed must keep unsynced sectors. */
export async function tearLastWrite(stage: Stage): Promise<void> {
  await stage.grow();
  const { leader } = stage;
  const seat = stage.broker(leader);
  const [path] = segmentsOf(seat.memory, stage.partition) as [string];
  const sizeOf = (): number => seat.memory.peek(path)?.length ?? 0;
  const size = sizeOf();
  await stage.when('a write is in flight', () => sizeOf() > size);
  stage.cutPower(leader);
  // The zeros hit the unique text before the padding of the write's first value.
  const padding = Buffer.from(seat.memory.peek(path) ?? []).indexOf(' xxxx', size);
  seat.memory.damage(path, (bytes) => bytes.slice().fill(0, padding - 2, padding));
  await restart(stage, leader);
}

/** A follower's sync fails once. It loses power after its log has moved on to further segments. */
export async function losePowerAfterFailedSync(stage: Stage): Promise<void> {
  await stage.grow();
  const follower = stage.followers[0] as number;
  const log = openLogOf(stage, follower);
  const { disk } = stage.broker(follower);
  await stage.when('the log is durable', () => log.durableEndOffset === log.endOffset);
  await stage.when('a write is in flight', () => log.durableEndOffset < log.endOffset);
  disk.failureRate = 1;
  const hasFailed = (): boolean => stage.replicaOf(follower)?.failure !== undefined;
  const { durableEndOffset } = log;
  await stage.when('its sync has ended', () => log.durableEndOffset > durableEndOffset || hasFailed());
  repairDisk(disk);
  await stage.grow();
  stage.cutPower(follower);
  await restart(stage, follower);
}

/** The controllers admit a follower to the ISR, the leader does not learn that, and the follower stalls. */
export async function loseResponseToExpansion(stage: Stage): Promise<void> {
  await stage.grow();
  const follower = stage.followers[0] as number;
  const leader = addressesOfBroker(stage.leader);
  stage.cutOff(follower, leader);
  await stage.until('it is out of sync', () => !stage.isInSync(follower));
  await stage.pass(200);
  stage.reconnect();
  stage.cut(idsOf(stage.controllers), leader);
  await stage.until('it is in sync again', () => stage.isInSync(follower));
  stage.cutOff(follower, leader);
  await stage.pass(12_000);
}

/** A former leader restarts and truncates its log, and nothing is written after that. */
export async function truncateWithoutWrites(stage: Stage): Promise<void> {
  await stage.grow();
  const former = stage.leader;
  const log = openLogOf(stage, former);
  stage.cutOff(former, stage.followers.flatMap(addressesOfBroker));
  await stage.until('it has a tail', () => log.durableEndOffset > stage.committedEnd + 5);
  stage.kill(former);
  stage.reconnect();
  stage.cutProducers();
  await stage.failover(former);
  await restart(stage, former);
  await stage.pass(4_000);
}

/** A former leader returns with more uncommitted records than its two successors have written since. */
export async function returnWithLongerTail(stage: Stage): Promise<void> {
  await stage.grow();
  const former = stage.leader;
  const log = openLogOf(stage, former);
  stage.cutOff(former, stage.followers.flatMap(addressesOfBroker));
  await stage.until('it has a long tail', () => log.durableEndOffset > stage.committedEnd + 60);
  stage.kill(former);
  await stage.failover(former);
  await stage.grow(3);
  stage.reconnect();
  stage.cutProducers();
  const successor = stage.leader;
  stage.kill(successor);
  await stage.failover(successor);
  await restart(stage, former);
  await stage.pass(3_000);
}

/** A short-lived leader writes at offsets at which its successor has records of an earlier epoch. */
export async function replaceEpochWithEarlierOne(stage: Stage): Promise<void> {
  await stage.grow();
  const first = stage.leader;
  const [second, third] = stage.followers as [number, number];
  stage.cutOff(second, [first, third].flatMap(addressesOfBroker));
  await stage.until('the third has more', () => openLogOf(stage, third).durableEndOffset > stage.committedEnd + 10);
  const log = openLogOf(stage, second);
  const { endOffset } = log;
  stage.kill(first);
  await stage.until('the second has written as the leader', () => log.durableEndOffset > endOffset);
  stage.cutOff(second);
  await stage.failover(second);
  stage.reconnect();
}

/** The leader is deposed with uncommitted records, truncates them without a restart, and leads again. */
export async function leadAfterTruncation(stage: Stage): Promise<void> {
  await stage.pass(6_000);
  const former = stage.leader;
  stage.cutOff(former);
  await stage.failover(former);
  stage.reconnect();
  await stage.until('it leads again', () => stage.leader === former);
}

/**
 * A follower's log fails after it has confirmed every record. It leaves the ISR while it is cut off, and returns with an
 * empty log. Nothing is written meanwhile, so its old confirmation would still admit it to the ISR.
 */
export async function returnWithEmptyLog(stage: Stage): Promise<void> {
  await stage.grow();
  stage.cutProducers();
  await stage.pass(1_000);
  const follower = stage.followers[0] as number;
  stage.failLogs(follower);
  await stage.when('it may rebuild its log', () => stage.replicaOf(follower)?.rebuildPermit !== undefined);
  stage.cutOff(follower, addressesOfBroker(stage.leader));
  await stage.until('it has an empty log', () => stage.logOf(follower)?.endOffset === 0);
  // The slow disk keeps it from catching up before the leader can propose it.
  stage.broker(follower).disk.syncMs = 1_000;
  stage.reconnect();
  stage.cutProducers();
  await stage.pass(5_000);
}

/** A sealed segment of the leader is corrupted. It restarts and leads again, so it must read that segment from disk. */
export async function corruptSegmentOfLeader(stage: Stage): Promise<void> {
  const { leader } = stage;
  const seat = stage.broker(leader);
  await stage.until('two segments are sealed', () => segmentsOf(seat.memory, stage.partition).length > 2);
  const [path] = segmentsOf(seat.memory, stage.partition) as [string];
  stage.kill(leader);
  seat.isDamaged = true;
  seat.memory.damage(path, (bytes) => damaged(bytes, { kind: 'zero', from: 1_024, to: 1_536 }));
  await stage.failover(leader);
  await restart(stage, leader);
  await stage.until('it leads again', () => stage.leader === leader);
}

/** Every broker loses its active segment, checkpoint and journal while it runs, and later its power. It needs `guardsFiles`. */
export async function deleteFilesInUse(stage: Stage): Promise<void> {
  await stage.grow(50);
  const ids = [stage.leader, ...stage.followers];
  const seats = ids.map((id) => stage.broker(id));
  for (const seat of seats) {
    const { memory } = seat;
    const others = memory.paths().filter((path) => path.startsWith('journal/') || path.endsWith('/checkpoint'));
    for (const path of [...segmentsOf(memory, stage.partition).slice(-1), ...others]) memory.lose(path);
    seat.isDamaged = true;
  }
  await stage.pass(4_000);
  stage.cutPower(...ids);
  for (const seat of seats) seat.isDamaged = false;
  stage.start(...ids);
  await stage.grow();
}

function openLogOf(stage: Stage, id: number): PartitionLog {
  const log = stage.logOf(id);
  if (log === undefined) throw new Error(`broker ${id} has no open log`);
  return log;
}

async function restart(stage: Stage, id: number): Promise<void> {
  stage.start(id);
  await stage.until('it has opened its log', () => stage.logOf(id) !== undefined);
}
