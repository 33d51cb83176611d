/** Measures how much one client's bulk work delays the single messages of another on the same server. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@fleetmq/client/node';
import type { AppCase } from '../apps/app-case.ts';
import { pace } from '../client/pace.ts';
import type { RedisSpec } from '../client/redis.ts';
import { redisWith } from '../peers/redis.ts';
import type { Measurement } from '../results.ts';
import { quantile } from '../statistics.ts';
import type { SingleNode } from '../targets/single-node.ts';
import { Child } from '../visitors/child.ts';
import { fleetPaths, type Path, redisPaths } from './message-paths.ts';
import type { NeighborApi } from './neighbor-process.ts';
import { type Neighbor, neighborKinds, prepareNeighbors } from './neighbor-work.ts';

const probeSeconds = 6;
const settleMs = 1_000;
const systemNames = { fleet: 'FleetMQ', redis: 'Redis' } as const;

export const neighbors: AppCase<SingleNode, Measurement> = {
  name: 'neighbors',
  method:
    'One client sends 50 chat messages and 20 jobs a second, each timed from when it was due until it is delivered. ' +
    'Another process does bulk work on the same server. Redis has `appendfsync always`, and BullMQ runs its jobs.',
  isWarm: true,
  async prepare({ target, folder, stack, scale }) {
    const redis = stack.use(await redisWith('always')(folder)).entrances['direct']?.drivers[0] as RedisSpec;
    const servers = { url: target.url, redis, eventCount: Math.ceil(1_000_000 * scale) };
    const client = stack.use(await connect({ url: target.url }));
    await prepareNeighbors(client, servers);
    const paths = { fleet: await fleetPaths(client), redis: await redisPaths(redis, stack) };
    const seconds = probeSeconds * scale;
    for (const { chat, job } of Object.values(paths))
      await Promise.all([probe(chat, 200, seconds), probe(job, 100, seconds)]);

    const measure = async ({ title, unit }: Neighbor, system: keyof typeof paths): Promise<Measurement> => {
      await sleep(settleMs);
      using child = new Child<NeighborApi>(new URL('./neighbor-process.ts', import.meta.url));
      await child.call('start', { title, system, servers });
      const [chat, jobs] = await Promise.all([
        probe(paths[system].chat, 50, seconds),
        probe(paths[system].job, 20, seconds),
      ]);
      const values = {
        'Chat p50': quantile(chat, 0.5),
        'Chat p99': quantile(chat, 0.99),
        'Job p50': quantile(jobs, 0.5),
        'Job p99': quantile(jobs, 0.99),
        "The neighbor's rate": await child.call('perSecond', null),
      };
      return { title: `${title} on ${systemNames[system]}`, unit: unit === '' ? 'ms' : `ms and ${unit}`, values };
    };
    return async () => {
      const rows: Measurement[] = [];
      for (const neighbor of neighborKinds) {
        rows.push(await measure(neighbor, 'fleet'));
        if (neighbor.redis !== undefined) rows.push(await measure(neighbor, 'redis'));
      }
      return rows;
    };
  },
};

/** Returns each message's delay in milliseconds. */
async function probe(path: Path, perSecond: number, seconds: number): Promise<number[]> {
  const delays: Promise<number>[] = [];
  await pace({ perSecond, count: Math.ceil(perSecond * seconds) }, (dueMs) => {
    delays.push(path().then((deliveredMs) => deliveredMs - dueMs));
  });
  return await Promise.all(delays);
}
