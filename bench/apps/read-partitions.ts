import { readMetric } from '../metrics.ts';
import type { AppCase } from './app-case.ts';
import { rateOf, readBatches, writeKeyed } from './keyed-records.ts';

export const readPartitions: AppCase = {
  name: 'read-partitions',
  method:
    "A new consumer reads 320,000 keyed records with `until: 'end'`, timed from its creation. " +
    'The last row compares the bytes that the broker sent with the size of the topic.',
  async prepare({ target, scale }) {
    const { client, processes } = target.fleet;
    const count = Math.ceil(320_000 * scale);
    for (const partitions of [1, 100, 1000]) {
      await client.admin.createTopic(`read-${partitions}`, { partitions });
      await writeKeyed(client, `read-${partitions}`, count);
    }
    const read = (partitions: number): Promise<number> =>
      rateOf(count, () =>
        readBatches(client.consumer({ topic: `read-${partitions}`, from: 'earliest', until: 'end' })),
      );
    const bytesOutMb = async (): Promise<number> =>
      (await readMetric(processes.member('broker', 1), 'fleetmq_broker_bytes_out_total')) / 1e6;
    const listed = await client.admin.listOffsets('read-1000', 'latest', { sizes: true });
    const storedMb = listed.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0) / 1e6;
    return async () => {
      const unit = 'records/s';
      const baseline = await read(1);
      const hundred = await read(100);
      const sentBeforeMb = await bytesOutMb();
      const thousand = await read(1000);
      const sentMb = (await bytesOutMb()) - sentBeforeMb;
      return [
        { title: 'Reading 100 partitions against 1', unit, value: hundred, baseline, target: { atLeast: 0.6 } },
        { title: 'Reading 1,000 partitions against 1', unit, value: thousand, baseline, target: { atLeast: 0.35 } },
        {
          title: 'Bytes sent for 1,000 partitions against bytes stored',
          unit: 'MB',
          value: sentMb,
          baseline: storedMb,
          target: { atMost: 1.5 },
        },
      ];
    };
  },
};
