/** Replicas that are reassigned away and back, and partitions that are added late. */
import { test } from 'node:test';
import { play } from '../../testing/play.ts';

const controllers = [1, 2, 3];

test('a replica that was removed and added again while unreachable counts only with its new log', async () => {
  await play(
    async (stage) => {
      const { leader } = stage;
      const away = stage.followers[0] as number;
      const spare = [1, 2, 3].find((id) => id !== leader && id !== away) as number;
      await stage.until('records are committed', () => stage.committedEnd > 50);
      stage.cutOff(away);
      for (const other of [spare, away]) {
        stage.operator.move(0, [leader, other]);
        await stage.until(`it moves to broker ${other}`, () => stage.partition.replicas.some((id) => id === other));
        if (other === spare) await stage.until('it has moved', () => stage.partition.move === undefined);
      }
      // The broker reaches its leader before the controllers, whose metadata will make it delete its old log.
      stage.reconnect();
      stage.cutOff(away, controllers);
      await stage.pass(12_000);
      Object.assign(stage.broker(away).disk, { syncMs: 100 });
      stage.reconnect();
      await stage.pass(12_000);
      Object.assign(stage.broker(away).disk, { syncMs: 0.5 });
    },
    { replicationFactor: 2, minInsyncReplicas: 1, sendEveryMs: 3_000, burstMax: 16 },
  );
});

test('a partition that is added after healing also accepts writes', async () => {
  await play(
    async (stage) => {
      const { leader } = stage;
      stage.pause(leader);
      await stage.pass(500);
      stage.resume(leader);
      // The script ends before the partition exists.
      stage.operator.addPartitions(2);
    },
    { partitions: 2, firstPartitions: 1 },
  );
});
