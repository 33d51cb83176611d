/**
 * Scripts that check when a broker is demoted, fenced or replaced, and when it is not. Random faults could excuse either outcome, so a
 * trial has none. The load and all other checks run as usual.
 */
import type { BrokerImage } from '@fleetmq/metadata';
import type { BrokerId } from '@fleetmq/shared';
import type { FleetScript, Stage } from '../stage.ts';
import { cutGateway, cutLeader } from './cuts.ts';
import { always, eventually } from './expectations.ts';
import { closeConnections, slowDown, speedUp } from './faults.ts';
import type { IllnessTrial } from './seed.ts';

const slowSyncMs = 400;
const demotedWithinMs = 30_000;

export function illnessScript(name: IllnessTrial): FleetScript {
  const trials = {
    'one-slow': oneSlow,
    'all-slow': allSlow,
    busiest,
    relapse,
    suspicions,
    'cut-leader': cutLeader,
    'cut-gateway': cutGateway,
  };
  return async (stage) => {
    await stage.pass(3_000);
    await trials[name](stage);
  };
}

async function oneSlow(stage: Stage): Promise<void> {
  const id = stage.leader;
  const isOut = (): boolean => !isInSync(stage, id);
  await demote(stage, id);
  const { partitionEpoch } = stage.partition;
  await always(
    stage,
    'a demoted broker stays out of the ISR',
    8_000,
    () => isOut() && stage.partition.partitionEpoch === partitionEpoch,
  );

  const other = stage.leader;
  stage.kill(other);
  await eventually(stage, 'a demoted broker rejoins when it is needed', 15_000, () => !isOut());
  const end = stage.committedEnd;
  await eventually(stage, 'a demoted broker rejoins when it is needed', 20_000, () => stage.committedEnd > end);
  await stage.pass(1_000);
  stage.start(other);
  await eventually(stage, 'a demoted broker stays out of the ISR', 20_000, isOut);

  speedUp([stage.broker(id)]);
  await eventually(stage, 'a recovered broker returns', 40_000, () => stage.leader === id);
}

async function allSlow(stage: Stage): Promise<void> {
  const seats = stage.image.brokers().map(({ brokerId }) => stage.broker(brokerId));
  // This can leave brokers idle, with measurements from when their disks were fast.
  stage.operator.move(0, seats.map(({ id }) => id).slice(-stage.partition.replicas.length), false);
  await stage.pass(20_000);
  slowDown(stage.world, seats, slowSyncMs);
  await always(stage, 'equally slow brokers are not demoted', demotedWithinMs, () =>
    seats.every(({ id }) => !brokerOf(stage, id).slow),
  );
}

/** The consumers' traffic is only counted, because simulating megabytes per second would take too long. */
async function busiest(stage: Stage): Promise<void> {
  const seat = stage.broker(stage.leader);
  const traffic = seat.life?.node?.metrics.traffic as object;
  Object.defineProperty(traffic, 'sentBytes', {
    configurable: true,
    get: () => 10_000 * stage.world.scheduler.time.nowMs,
  });
  slowDown(stage.world, [seat], slowSyncMs);
  await always(stage, 'the busiest broker is not demoted', demotedWithinMs, () => !brokerOf(stage, seat.id).slow);
  Reflect.deleteProperty(traffic, 'sentBytes');
  await demote(stage, seat.id);
}

async function relapse(stage: Stage): Promise<void> {
  const id = stage.leader;
  const isDemoted = (): boolean => brokerOf(stage, id).slow !== undefined;
  for (const recoveryMs of [30_000, 60_000]) {
    await demote(stage, id);
    speedUp([stage.broker(id)]);
    await always(stage, 'a demotion does not flap', recoveryMs - 2_000, isDemoted);
    await eventually(stage, 'a recovered broker returns', 10_000, () => !isDemoted());
  }
}

async function suspicions(stage: Stage): Promise<void> {
  const { sessionTimeoutMs, brokerHeartbeatMs } = stage.world.seed;
  const earlyMs = 3 * brokerHeartbeatMs;
  // A follower always has a replication stream that can close.
  const id = stage.followers[0] as number;
  const isFenced = (): boolean => brokerOf(stage, id).state === 'fenced';
  const settle = async (): Promise<void> => {
    await stage.until('the broker is in sync', () => isInSync(stage, id));
    await stage.pass(3_000);
  };

  for (let round = 0; round < 8; round++) {
    closeConnections(stage.world, id);
    await always(stage, 'a broker that sends heartbeats is not fenced', 700, () => !isFenced());
  }
  await settle();

  stage.pause(id);
  await always(
    stage,
    'silence alone fences no broker early',
    sessionTimeoutMs - brokerHeartbeatMs - 100,
    () => !isFenced(),
  );
  await stage.until('the silent broker is fenced', isFenced, sessionTimeoutMs);
  stage.resume(id);
  await settle();

  stage.kill(id);
  await eventually(stage, 'a killed broker is fenced early', earlyMs, isFenced);
  stage.start(id);
  await settle();

  stage.pause(id);
  closeConnections(stage.world, id);
  await stage.until('the live broker is fenced by mistake', isFenced, earlyMs);
  stage.resume(id);
  await settle();
}

async function demote(stage: Stage, id: number): Promise<void> {
  slowDown(stage.world, [stage.broker(id)], slowSyncMs);
  await eventually(
    stage,
    'a slow broker is demoted',
    demotedWithinMs,
    () => brokerOf(stage, id).slow === 'disk' && stage.leader !== id,
  );
}

function brokerOf(stage: Stage, id: number): BrokerImage {
  return stage.image.broker(id as BrokerId) as BrokerImage;
}

function isInSync(stage: Stage, id: number): boolean {
  return stage.partition.inSyncReplicas.includes(id as BrokerId);
}
