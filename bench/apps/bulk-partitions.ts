/** Measures a bulk load that gives each of many partitions one medium-sized batch. The `ci` suite runs it too. */
import { measurePair } from '../rounds.ts';
import { cpuRowOf, startCpuMeter } from '../server-cpu.ts';
import type { AppCase } from './app-case.ts';
import { rateOf, readBatches, writeKeyed } from './keyed-records.ts';

export const bulkPartitions: AppCase = {
  name: 'bulk-partitions',
  method:
    'A new producer writes 300,000 keyed records with `sendBatch`. A new consumer reads them immediately afterwards, ' +
    'so it also pays for any work that the broker has deferred. ' +
    'The case is not sliced, because fewer records would make smaller batches, which the broker writes differently.',
  async prepare({ target, scale }) {
    const { client } = target.fleet;
    const count = Math.ceil(300_000 * scale);
    for (const partitions of [1, 1000]) await client.admin.topics.create(`bulk-${partitions}`, { partitions });
    const writeAndRead = async (topic: string): Promise<{ write: number; read: number; serverUs: number }> => {
      const ends = await client.admin.listOffsets(topic, 'latest');
      const assignment = ends.map(({ partition, offset }) => ({ topic, partition, from: offset }));
      const readCpu = startCpuMeter(target);
      const write = await rateOf(count, () => writeKeyed(client, topic, count));
      const read = await rateOf(count, () => readBatches(client.consumer({ assignment, until: 'end' })));
      return { write, read, serverUs: await readCpu(count) };
    };
    return async (round) => {
      const [many, one] = await measurePair(
        round,
        () => writeAndRead('bulk-1000'),
        () => writeAndRead('bulk-1'),
      );
      const unit = 'records/s';
      return [
        {
          title: 'Writing to 1,000 partitions against 1',
          unit,
          value: many.write,
          baseline: one.write,
          target: { atLeast: 0.6 },
        },
        {
          title: 'Reading back 1,000 partitions against 1',
          unit,
          value: many.read,
          baseline: one.read,
          target: { atLeast: 0.45 },
        },
        // The read starts before the broker is idle, so the CPU time cannot be divided between the two.
        { ...cpuRowOf({ title: 'That write and read together', unit }), value: many.serverUs, baseline: one.serverUs },
      ];
    };
  },
};
