import { readMetric } from '../metrics.ts';
import { alternate, compareSlices, type Side } from '../slices.ts';
import type { AppCase } from './app-case.ts';
import { rateOf, readBatches, writeKeyed } from './keyed-records.ts';

export const readPartitions: AppCase = {
  name: 'read-partitions',
  method:
    "In each slice, a new consumer reads 320,000 keyed records with `until: 'end'`, timed from its creation. " +
    'The last row compares the bytes that the broker sent with the size of the topic.',
  async prepare({ target, scale }) {
    const { client, processes } = target.fleet;
    const count = 320_000;
    for (const partitions of [1, 100, 1000]) {
      await client.admin.topics.create(`read-${partitions}`, { partitions });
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
      const sideOf = (partitions: number): Side<number> => ({ target, slice: () => read(partitions) });
      const [hundred, one, thousand] = await alternate(scale, [sideOf(100), sideOf(1), sideOf(1000)]);
      const sentBeforeMb = await bytesOutMb();
      await read(1000);
      const sentMb = (await bytesOutMb()) - sentBeforeMb;
      return [
        { title: 'Reading 100 partitions against 1', unit, ...compareSlices(hundred, one), target: { atLeast: 0.6 } },
        {
          title: 'Reading 1,000 partitions against 1',
          unit,
          ...compareSlices(thousand, one),
          target: { atLeast: 0.35 },
        },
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
