/** Bugs from other systems (docs/internals/named-cases.md): nodes die in turn or together while clients write. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seat } from '../../controllers/seat.ts';
import { repairDisk } from '../../disk.ts';
import { deleteFilesInUse } from '../../mutants/scripts/replicas.ts';
import { play } from '../../testing/play.ts';
import type { Stage } from '../stage.ts';
import { addressesOfBroker } from '../world.ts';

const all = [1, 2, 3, 4, 5];

test('J2: no replica truncates when the last in-sync replica returns from a power loss with a shorter log', async () => {
  await play(async (stage) => {
    const last = stage.leader;
    const others = stage.followers;
    await stage.until('records are committed', () => stage.committedEnd > 50);
    // From now on, the records that the followers receive never become durable on the leader.
    Object.assign(stage.broker(last).disk, { syncMs: 60_000 });
    const longest = () => Math.max(...others.map((id) => stage.logOf(id)?.durableEndOffset ?? 0));
    await stage.until('the others have more', () => longest() > (stage.logOf(last)?.durableEndOffset ?? 0));
    stage.kill(...others);
    await stage.until('it is alone in sync', () => stage.partition.inSyncReplicas.length === 1);
    const committed = stage.committedEnd;
    stage.cutPower(last);
    Object.assign(stage.broker(last).disk, { syncMs: 0.5 });
    stage.start(last, ...others);
    await stage.until('somebody leads', () => stage.leader !== 0 && stage.logOf(stage.leader) !== undefined);
    for (const id of [last, ...others]) {
      await stage.until(`broker ${id} has its log`, () => stage.logOf(id) !== undefined);
      assert.ok((stage.logOf(id)?.endOffset ?? 0) >= committed, `broker ${id} has less than was committed`);
    }
  });
});

test('J3: a topic still exists and accepts writes after all nodes are killed in turn and restarted', async () => {
  await play(async (stage) => {
    const { topicId } = stage.partition;
    for (const id of [1, 2, 3]) {
      stage.kill(id);
      stage.crashController(stage.controllers[id - 1] as Seat, 'kill');
      await stage.pass(300);
    }
    stage.start(1, 2, 3);
    for (const seat of stage.controllers) stage.startController(seat);
    const end = stage.committedEnd;
    await stage.until('it takes writes', () => stage.committedEnd > end);
    assert.equal(stage.partition.topicId, topicId);
  });
});

test('J4: no acknowledged record is lost when all nodes repeatedly lose power during writes', async () => {
  const counts = await play(async (stage) => {
    for (let round = 0; round < 4; round++) {
      const end = stage.committedEnd;
      await stage.until('records are committed', () => stage.committedEnd > end + 30);
      stage.cutPower(1, 2, 3);
      for (const seat of stage.controllers) stage.crashController(seat, 'power-loss');
      await stage.pass(100);
      for (const seat of stage.controllers) stage.startController(seat);
      stage.start(1, 2, 3);
    }
  });
  assert.ok(counts.get('records acknowledged: all') > 100);
});

test('J5: five replicas share one history when one loses power and the others are paused in pairs', async () => {
  await play(
    async (stage) => {
      const { leader } = stage;
      const [first, second, third, fourth] = stage.followers as [number, number, number, number];
      await stage.grow();
      stage.pause(first, second);
      await stage.pass(500);
      stage.cutPower(third);
      await stage.pass(3_000);
      stage.start(third);
      await stage.until('it is back', () => stage.logOf(third) !== undefined);
      stage.resume(first, second);
      stage.pause(leader, fourth);
      await stage.until('another one leads', () => stage.leader !== leader && stage.leader !== 0);
      await stage.grow();
      stage.resume(leader, fourth);
    },
    { brokers: 5, replicationFactor: 5, minInsyncReplicas: 3 },
  );
});

test('J7: a full restart with corrupt snapshots on one controller orphans no log and keeps the quorum', async () => {
  const snapshots = /^raft\/snapshots\/.*\.snapshot$/;
  await play(
    async (stage) => {
      const [damaged] = stage.controllers as [Seat, ...Seat[]];
      const found = () => damaged.memory.paths().filter((path) => snapshots.test(path));
      stage.kill(stage.followers[0] as number);
      await stage.until('there is a snapshot', () => found().length > 0);
      for (const seat of stage.controllers) stage.crashController(seat, 'kill');
      for (const path of found()) damaged.memory.damage(path, (bytes) => bytes.map((byte) => byte ^ 1));
      damaged.isDamaged = true;
      stage.cutPower(1, 2, 3);
      for (const seat of stage.controllers) stage.startController(seat);
      stage.start(1, 2, 3);
      await stage.grow();
      for (const id of [1, 2, 3]) {
        await stage.until(`broker ${id} has its log`, () => stage.logOf(id) !== undefined);
        assert.deepEqual(
          stage
            .broker(id)
            .memory.paths()
            .filter((path) => path.startsWith('strays/')),
          [],
        );
      }
    },
    { snapshotEntries: 10 },
  );
});

test('J8: no acknowledged record is lost when one of five replicas is isolated, three are killed and one is removed', async () => {
  await play(
    async (stage) => {
      await stage.grow();
      const { leader } = stage;
      const [cut, removed, ...killed] = stage.followers as [number, number, ...number[]];
      stage.cutOff(cut);
      stage.kill(leader, ...killed);
      stage.operator.move(
        0,
        all.filter((id) => id !== removed),
      );
      await stage.pass(2_000);
      stage.start(leader, ...killed);
      await stage.pass(3_000);
      stage.reconnect();
      await stage.grow();
    },
    { brokers: 5, replicationFactor: 5, minInsyncReplicas: 3 },
  );
});

/** Fails the broker's disk until its log of the first partition has failed. */
async function failLog(stage: Stage, id: number): Promise<void> {
  const { disk } = stage.broker(id);
  disk.failureRate = 1;
  await stage.until('its log has failed', () => stage.replicaOf(id)?.failure !== undefined);
  repairDisk(disk);
}

for (const isKilled of [false, true]) {
  const what = isKilled ? 'killed' : 'cut off';
  test(`a leader whose log has failed yields to the eligible replica, which was ${what} meanwhile`, async () => {
    const options = { replicationFactor: 2, minInsyncReplicas: 2, sendEveryMs: 300 };
    await play(async (stage) => {
      const { leader } = stage;
      const other = stage.followers[0] as number;
      await stage.until('records are committed', () => stage.committedEnd > 50);
      if (isKilled) stage.kill(other);
      else stage.cutOff(other);
      await failLog(stage, leader);
      await stage.until('the other one is given up', () => !stage.partition.inSyncReplicas.includes(other as never));
      await stage.pass(5_000);
      if (isKilled) stage.start(other);
      else stage.reconnect();
      const { committedEnd } = stage;
      await stage.until('records are committed again', () => stage.committedEnd > committedEnd);
    }, options);
  });
}

test('P25: the third in-sync replica becomes leader when the logs of the first two fail together', async () => {
  await play(async (stage) => {
    const [first, second, third] = stage.partition.replicas as readonly number[] as [number, number, number];
    await stage.grow();
    stage.failLogs(first, second);
    await stage.until('the third one leads', () => stage.leader === third, 5_000);
    await stage.grow();
  });
});

test('P14: a replica that does not yet know it is eligible keeps its failed log', async () => {
  await play(
    async (stage) => {
      const [unaware, other] = stage.followers as [number, number];
      const controllers = stage.controllers.map(({ id }) => id);
      await stage.grow();
      stage.cutOff(unaware, addressesOfBroker(stage.leader));
      await stage.until('it is out of sync', () => !stage.isInSync(unaware));
      await stage.pass(500);
      stage.reconnect();
      stage.cutOff(unaware, controllers);
      await stage.until('it is in sync again', () => stage.isInSync(unaware));
      stage.kill(other);
      await stage.until('two are left', () => !stage.isInSync(other));
      await failLog(stage, unaware);
      await stage.pass(5_000);
      assert.deepEqual(stage.partition.eligibleReplicas, [unaware]);
    },
    { sessionTimeoutMs: 30_000 },
  );
});

test('no acknowledged record is lost when the files in use are deleted on every broker', async () => {
  await play(deleteFilesInUse, { guardsFiles: true });
});

test('a leader whose data directory is emptied is replaced, and writes nothing there', async () => {
  const script = async (stage: Stage): Promise<void> => {
    await stage.grow();
    const { leader } = stage;
    const seat = stage.broker(leader);
    seat.isDamaged = true;
    for (const path of seat.memory.paths()) seat.memory.lose(path);
    await stage.failover(leader);
    await stage.until('it is out of sync', () => !stage.isInSync(leader));
    const paths = seat.memory.paths();
    await stage.grow(100);
    assert.deepEqual(seat.memory.paths(), paths);
    stage.kill(leader);
    for (const path of paths) seat.memory.lose(path);
    seat.isWiped = true;
    stage.start(leader);
  };
  await play(script, { guardsFiles: true });
});
