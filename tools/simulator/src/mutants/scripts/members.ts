/** Scripts that create rare situations in a quorum's membership changes. */
import type { Seat } from '../../controllers/seat.ts';
import type { ControllersStage } from '../../controllers/stage.ts';

/** A sole voter adds a second one and removes it again. Both crash when that takes effect, and only the first returns. */
export async function crashAfterRemoval(stage: ControllersStage): Promise<void> {
  const { leader } = await stage.elected();
  const { spare } = stage;
  const { driver } = stage.nodeOf(leader);
  const hasVoters = (count: number): boolean => driver.confState.voters.length === count && !isJoint(stage, leader);
  stage.request((operator) => operator.add(spare));
  await stage.until('there are two voters', () => hasVoters(2));
  await stage.pass(1_000);
  stage.request((operator) => operator.remove({ controllerId: spare.id }));
  await stage.when('the removal takes effect', () => hasVoters(1));
  spare.isInUse = false;
  stage.crash('power-loss', leader, spare);
}

/** The survivors are a majority of the incoming voters, but not of the outgoing ones. */
export async function loseOutgoingMajority(stage: ControllersStage): Promise<void> {
  const { leader, first, second } = await stage.elected();
  const { spare } = stage;
  stage.request((operator) => operator.replace({ controllerId: second.id }));
  await stage.when('the configuration is joint', () => isJoint(stage, leader));
  // Without this follower's acknowledgment or the other's, the leader cannot leave the joint configuration.
  stage.crash('kill', second);
  stage.cut([first.id], [leader.id]);
  await stage.when('the survivors know that', () => isJoint(stage, first) && isJoint(stage, spare));
  stage.crash('kill', leader);
  await stage.pass(4_000);
}

/** The followers' disks stall as soon as they have elected a leader, so its first entry stays uncommitted. */
export async function addBeforeFirstCommit(stage: ControllersStage): Promise<void> {
  const { cluster } = stage;
  const { leader: former } = await stage.elected();
  await stage.grow(former, 3);
  stage.crash('kill', former);
  await stage.start(former);
  await stage.when('a node is elected', () => cluster.leaderSeat !== undefined);
  stage.slowDisk(3_000, ...cluster.seats.filter((seat) => seat.isFirst && seat !== cluster.leaderSeat));
  stage.request((operator) => operator.add(stage.spare));
  await stage.pass(3_000);
}

export async function addSlowLearner(stage: ControllersStage): Promise<void> {
  const { leader } = await stage.elected();
  const { spare } = stage;
  await stage.pass(3_000);
  stage.request((operator) => operator.add(spare));
  await stage.when('it is a learner', () => stage.nodeOf(leader).driver.confState.learners.includes(spare.id));
  stage.slowDisk(3_000, spare);
  await stage.pass(3_000);
}

/** Only the follower that is being removed gets that entry before the leader dies, so it wins the election. */
export async function electRemovedFollower(stage: ControllersStage): Promise<void> {
  const { leader, first, second } = await stage.elected();
  await stage.grow(leader, 3);
  stage.cluster.onMemberChange = () => {
    stage.cluster.onMemberChange = undefined;
    stage.split([leader], [second]);
    stage.cut([first.id], [leader.id]);
  };
  stage.request((operator) => operator.remove({ controllerId: first.id }));
  await stage.when('it has its removal', () => stage.nodeOf(first).driver.unappliedConfChanges().length > 0);
  stage.crash('kill', leader);
  await stage.pass(5_000);
}

export async function addLearnerAfterCompaction(stage: ControllersStage): Promise<void> {
  const { leader } = await stage.elected();
  const { storage, driver } = stage.nodeOf(leader);
  await stage.until('the leader has compacted its log', () => storage.firstIndex() > 2);
  stage.request((operator) => operator.add(stage.spare, { learnerOnly: true }));
  await stage.until('it is a learner', () => driver.confState.learners.length > 0);
}

function isJoint(stage: ControllersStage, seat: Seat): boolean {
  return stage.nodeOf(seat).driver.confState.votersOutgoing.length > 0;
}
