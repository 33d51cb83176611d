/** Scripts that create rare situations in the elections, logs and storage of a quorum. */
import type { Seat } from '../../controllers/seat.ts';
import { type ControllersStage, idsOf, type Roles } from '../../controllers/stage.ts';
import { headBytes, segmentsOf } from '../../controllers/wal-layout.ts';

export async function losePowerInNewTerm(stage: ControllersStage): Promise<void> {
  const { leader, first } = await stage.elected();
  const { storage } = stage.nodeOf(first);
  const termOf = (): number => storage.initialState().hardState.term;
  await stage.grow(leader, 3);
  const term = termOf();
  stage.crash('kill', leader);
  await stage.when('a follower has stored the next term', () => termOf() > term);
  stage.crash('power-loss', first);
  await stage.start(first);
}

/** Only the head of the write's first record reaches the disk. The seed must keep unsynced sectors. */
export async function tearLogWrite(stage: ControllersStage): Promise<void> {
  const { leader, first } = await stage.elected();
  await stage.grow(leader, 3);
  const [path] = segmentsOf(first.memory) as [string];
  const sizeOf = (): number => first.memory.peek(path)?.length ?? 0;
  const size = sizeOf();
  await stage.when('a write is in flight', () => sizeOf() > size);
  stage.crash('power-loss', first);
  first.memory.damage(path, (bytes) => bytes.slice().fill(0, size + headBytes));
  await stage.start(first);
}

export async function restartAfterSnapshot(stage: ControllersStage): Promise<void> {
  const { leader, first } = await stage.elected();
  await stage.grow(leader, 3);
  const end = stage.nodeOf(first).storage.lastIndex();
  stage.crash('kill', first);
  await stage.until('the leader has compacted its log', () => stage.nodeOf(leader).storage.firstIndex() > end + 5);
  await stage.start(first);
  const { storage } = stage.nodeOf(first);
  const snapshotEnd = (): number => storage.currentSnapshot().index;
  await stage.when('an entry follows the snapshot', () => snapshotEnd() > end && storage.lastIndex() > snapshotEnd());
  stage.crash('kill', first);
  await stage.start(first);
}

export async function restartTogether(stage: ControllersStage): Promise<void> {
  await stage.pass(1_000);
  stage.crash('kill', ...stage.cluster.seats);
  await stage.start(...stage.cluster.seats);
}

export async function isolateLeader(stage: ControllersStage): Promise<void> {
  const { leader, first, second } = await stage.elected();
  stage.split([leader], [first, second]);
  await stage.pass(6_000);
}

/** The seed must be idle, so that the follower's log stays complete. */
export async function cutFollowerFromLeader(stage: ControllersStage): Promise<void> {
  const { leader, first } = await stage.elected();
  await stage.pass(4_000);
  stage.split([leader], [first]);
  await stage.pass(5_000);
}

/** The follower with the whole log keeps restarting, so the other one's election timeout expires first. */
export async function campaignWithShorterLog(stage: ControllersStage): Promise<void> {
  const { leader, first, second } = await stage.elected();
  stage.split([first], [leader, second]);
  await stage.grow(leader, 5);
  stage.crash('kill', leader);
  stage.reconnect();
  for (let round = 0; round < 6; round++) {
    stage.crash('kill', second);
    await stage.start(second);
    await stage.pass(800);
  }
}

/** A former leader with the longest log gets a request for its vote. It cannot campaign, because its messages are lost. */
export async function askLongerLogForVote(stage: ControllersStage): Promise<void> {
  const { leader, first, second } = await strandEntries(stage, 1);
  stage.split([first], [second]);
  await stage.until('the leader has stepped down', () => !stage.nodeOf(leader).leadership.isLeader);
  stage.reconnect();
  stage.cut([leader.id], idsOf([first, second]));
  await stage.elected(leader);
  await stage.pass(100);
}

/** The new leader's first entry reaches its follower's disk long before its own. */
export async function inheritUncommittedEntry(stage: ControllersStage): Promise<void> {
  const { leader, first, second } = await stage.elected();
  stage.split([second], [leader]);
  await stage.grow(leader, 3);
  const { storage, driver } = stage.nodeOf(first);
  await stage.when('a follower has an uncommitted entry', () => storage.lastIndex() > driver.summary().commit);
  stage.crash('kill', leader);
  stage.slowDisk(100, first);
  await stage.elected(leader);
}

export async function returnWithShorterConflict(stage: ControllersStage): Promise<void> {
  const former = (await strandEntries(stage, 1)).leader;
  stage.cutBoth([former.id], stage.callers);
  await stage.grow((await stage.elected(former)).leader, 10);
  stage.reconnect();
  await stage.pass(1_000);
}

/** After a second election, the leader's first append follows an entry that conflicts with the former leader's. */
export async function returnAfterTwoElections(stage: ControllersStage): Promise<void> {
  const { leader: former, first, second } = await strandEntries(stage, 2);
  stage.cutBoth(idsOf([first, second]), stage.callers);
  const { leader } = await stage.elected(former);
  stage.crash('kill', leader);
  await stage.start(leader);
  await stage.elected(former);
  stage.reconnect();
  await stage.pass(1_000);
}

/** Of five voters, a paused leader and one follower miss an election. The leader then serves a read. */
export async function readFromDeposedLeader(stage: ControllersStage): Promise<void> {
  const { leader, first } = await stage.elected();
  const majority = stage.cluster.seats.filter((seat) => seat !== leader && seat !== first);
  await stage.grow(leader, 3);
  stage.split([leader, first], majority);
  leader.life?.process.pause();
  await stage.elected(leader);
  await stage.pass(100);
  leader.life?.process.resume();
  await Promise.allSettled([stage.nodeOf(leader).reads.read()]);
}

/** A simulated broker sends some of its requests with the epoch of its previous incarnation. */
export async function restartBrokers(stage: ControllersStage): Promise<void> {
  await stage.elected();
  stage.count('broker crash');
  for (let round = 0; round < 3; round++) {
    await stage.pass(3_000);
    for (const broker of stage.brokers) {
      broker.crash();
      broker.start();
    }
  }
  await stage.pass(3_000);
}

/** Cuts the leader off from its followers, and waits until it has at least this many entries that they lack. */
async function strandEntries(stage: ControllersStage, count: number): Promise<Roles> {
  const roles = await stage.elected();
  const { leader, first, second } = roles;
  const endOf = (seat: Seat): number => stage.nodeOf(seat).storage.lastIndex();
  await stage.grow(leader, 10);
  stage.split([leader], [first, second]);
  const sharedEnd = stage.nodeOf(leader).driver.summary().lastIndex;
  await stage.when('the leader has entries of its own', () => endOf(leader) >= sharedEnd + count);
  return roles;
}
