/** Measures the delay of a message that nothing batches. */
import { connect } from '@fleetmq/client/node';
import type { AppCase } from '../apps/app-case.ts';
import { type BareSpec, openBareLoop } from '../client/bare-loop.ts';
import type { RedisSpec } from '../client/redis.ts';
import { redisWith } from '../peers/redis.ts';
import { alternate, compareSlices, sliceSeconds } from '../slices.ts';
import { median } from '../statistics.ts';
import { startBareLoop } from '../targets/bare.ts';
import type { SingleNode } from '../targets/single-node.ts';
import { fleetPaths, type Path, redisPaths, streamPath } from './message-paths.ts';

const warmUpSeconds = 4;
const kinds = [
  { kind: 'record', title: 'A record to a group', peer: 'Redis', atMost: 2 },
  { kind: 'chat', title: 'A record to a reader of its key', peer: 'Redis', atMost: 2 },
  { kind: 'job', title: 'A job to a worker', peer: 'BullMQ', atMost: 4 },
] as const;

export const single: AppCase<SingleNode> = {
  name: 'single',
  method:
    'One caller sends 200 B, and waits until that is delivered before it sends more. The figure is the median delay. ' +
    'Redis (`appendfsync always`) and the bare server (`node:http2` and one synced file) have one stream with one reader.',
  isWarm: true,
  async prepare({ target, folder, stack, scale }) {
    const redis = stack.use(await redisWith('always')(folder));
    const bare = stack.use(await startBareLoop(folder));
    const bareDriver = stack.use(await openBareLoop(bare.entrances['direct']?.drivers[0] as BareSpec));
    const barePath = await streamPath(bareDriver, stack);
    const theirs = await redisPaths(redis.entrances['direct']?.drivers[0] as RedisSpec, stack);
    const ours = await fleetPaths(stack.use(await connect({ url: target.url })));
    for (const path of [barePath, theirs.record, theirs.job, ...Object.values(ours)])
      await medianDelayMs(path, warmUpSeconds * scale);

    return async () => {
      const rows = [];
      for (const { kind, title, peer, atMost } of kinds) {
        const [value, ofBare, ofPeer] = await alternate(scale, [
          { target, slice: () => medianDelayMs(ours[kind]) },
          { target: bare, slice: () => medianDelayMs(barePath) },
          { target: redis, slice: () => medianDelayMs(theirs[kind]) },
        ]);
        rows.push(
          {
            title: `${title} against the bare server`,
            unit: 'ms',
            ...compareSlices(value, ofBare),
            target: { atMost },
          },
          { title: `${title} against ${peer}`, unit: 'ms', ...compareSlices(value, ofPeer) },
        );
      }
      return rows;
    };
  },
};

async function medianDelayMs(path: Path, seconds: number = sliceSeconds): Promise<number> {
  const delays: number[] = [];
  const endMs = performance.now() + 1_000 * seconds;
  for (let sentMs = performance.now(); sentMs < endMs; sentMs = performance.now()) delays.push((await path()) - sentMs);
  return median(delays);
}
