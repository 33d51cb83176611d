/** Measures whether a broker's start time and memory depend on the number of objects in its remote logs. */
import { peakMb } from '../processes.ts';
import { startTiered, storeDelayMs, storeRequests, type TieredTarget } from '../targets/tiered-fleet.ts';
import type { AppCase } from './app-case.ts';
import { rateOf, readBatches } from './keyed-records.ts';

const topic = 'remote';
const partitions = 3;
/** A record of this size then fills an object. */
const flags = ['--backup.chunk-bytes=4KiB'];
const recordBytes = 2_100;

export const startWithSmallObjects = (folder: string): Promise<TieredTarget> => startTiered(folder, flags);

export const tieredObjects: AppCase<TieredTarget> = {
  name: 'tiered-objects',
  method:
    'Two clusters have 3,000 and 300 remote objects of one record each. Their brokers restart in turn, and are timed ' +
    'until they have served an old record of each partition. Memory is the peak after a backup round as well.',
  isWarm: true,
  async prepare({ target: many, folder, scale, stack }) {
    const few = stack.use(await startTiered(folder, flags, many.store));
    const perPartition = Math.ceil(100 * scale);
    await Promise.all([fill(many, 10 * perPartition), fill(few, perPartition)]);
    return async () => {
      const [baseline, value] = [await restart(few, perPartition), await restart(many, 10 * perPartition)];
      const row = (title: string, unit: string, figure: keyof Start) => ({
        title: `${title} with ten times as many objects`,
        unit,
        value: value[figure],
        baseline: baseline[figure],
      });
      const target = { atMost: 1.2 };
      return [
        { ...row('Start time', 'ms', 'ms'), target },
        { ...row('Peak memory', 'MB', 'mb'), target },
        row('Store reads and listings', 'requests', 'requests'),
      ];
    };
  },
};

type Start = Readonly<Record<'ms' | 'mb' | 'requests', number>>;

async function fill({ fleet: { client }, offload }: TieredTarget, perPartition: number): Promise<void> {
  await client.admin.topics.create(topic, { partitions });
  await using producer = client.producer({ compression: 'none' });
  const value = new Uint8Array(recordBytes);
  for (let index = 0; index < perPartition; index++)
    await Promise.all(Array.from({ length: partitions }, (_, partition) => producer.send({ topic, partition, value })));
  await offload(topic);
}

async function restart({ fleet, restartWithDelay }: TieredTarget, perPartition: number): Promise<Start> {
  const { client, processes } = fleet;
  await processes.kill('broker', 1, 'SIGTERM');
  const startMs = performance.now();
  const broker = await restartWithDelay();
  const readAt = (from: number): Promise<number> =>
    rateOf(partitions, () => readBatches(client.consumer({ topic, from, until: from + 1 })));
  await readAt(perPartition - 1);
  const ms = performance.now() - startMs;
  await client.admin.backup.sync();
  const requests = (await storeRequests(broker, 'get')) + (await storeRequests(broker, 'list'));
  const mb = peakMb(broker);
  // The first offset still needs a listing, an index and a part, one after the other.
  if ((1_000 * partitions) / (await readAt(0)) < 3 * storeDelayMs) throw new Error("the store's delay has no effect");
  return { ms, mb, requests };
}
