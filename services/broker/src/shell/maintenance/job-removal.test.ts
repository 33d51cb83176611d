import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnfinishedRuns } from '@fleetmq/coordinator';
import { JobRemoval } from './job-removal.ts';

const lagMs = 800;

/** A replica whose active segment has the offsets 0 to 5. */
function replicaOfSix() {
  const segments = [{ baseOffset: 0, endOffset: 6 }];
  const log = { startOffset: 0, endOffset: 6, segmentAges: () => segments };
  const replica = { state: { leaderEpoch: 1, localId: 1, assignment: { inSyncReplicas: [1] } } };
  const removal = new JobRemoval(replica, log);
  const here = { log, replica, removal, offsets: [0, 1, 2, 3, 4, 5], passes: 0, removableEnd: 6, nowMs: 1_000 };
  const compact = async (endOffset, { isNeeded, maxLagMs }) => {
    if (maxLagMs === 0) segments[1] = { baseOffset: 6, endOffset: 6 };
    if (endOffset < 6 || segments.length === 1 || here.isIntact) return {};
    here.passes++;
    here.offsets = here.offsets.filter((offset) => isNeeded(offset, offset + 1));
    return { thinnedTo: 6 };
  };
  here.list = (lengths, completeTimeMs) => {
    const runs = new UnfinishedRuns(Uint8Array.from(lengths));
    replica.neededJobs = { runs, leaderEpoch: 1, endOffset: runs.endOffset, completeTimeMs, onlyForSweep: true };
  };
  here.passLag = async () => {
    for (let round = 0; round < 8; round++) {
      here.nowMs += lagMs / 8;
      removal.schedule(lagMs, here.nowMs, here.nowMs);
      await removal.run(here.removableEnd, compact);
    }
    return [here.offsets.join(''), removal.cleanTimeMs];
  };
  return here;
}

test("a sweep makes the log clean as of its list's time, and an unchanged list costs no pass", async () => {
  const here = replicaOfSix();
  here.list([1, 2, 1], 7);
  assert.deepEqual(await here.passLag(), ['1245', 7]);
  here.list([1, 2, 1], 8);
  assert.deepEqual([...(await here.passLag()), here.passes], ['1245', 8, 1]);
  here.list([1, 1, 2], 9);
  assert.deepEqual(await here.passLag(), ['145', 9]);
});

test('without a list, only an empty replica that is in sync is clean', async () => {
  const here = replicaOfSix();
  here.log.startOffset = 2;
  assert.deepEqual(await here.passLag(), ['2345', 0]);
  here.log.startOffset = 6;
  here.replica.state.assignment.inSyncReplicas = [2];
  assert.deepEqual(await here.passLag(), ['', 0]);
  here.replica.state.assignment.inSyncReplicas = [1, 2];
  assert.deepEqual(await here.passLag(), ['', here.nowMs]);
});

test('a sweep waits for the backup, and is abandoned in a new leader epoch', async () => {
  const here = replicaOfSix();
  here.list([3], 7);
  here.removableEnd = 5;
  assert.deepEqual(await here.passLag(), ['012345', 0]);
  here.removableEnd = 6;
  here.replica.state.leaderEpoch++;
  assert.deepEqual(await here.passLag(), ['012345', 0]);
});

test('a log with a batch that had to stay intact is not clean until a later pass has removed it', async () => {
  const here = replicaOfSix();
  here.list([3], 7);
  here.isIntact = true;
  assert.deepEqual(await here.passLag(), ['012345', 0]);
  here.isIntact = false;
  assert.deepEqual(await here.passLag(), ['345', 7]);
});
