import { runChecks } from '../java/java.ts';
import type { Suite } from '../suite.ts';

export const suite: Suite = {
  client: 'Flink 2.3.0',
  covers:
    'Its source and exactly-once sink, with `INCREMENTING` and `POOLING` IDs, through a failure, a transaction timeout and an old savepoint',
  async run(context) {
    const { address } = await context.startCluster();
    await runChecks(context, 'Flink', [address], 'flink');
    const flags = { broker: ['--transactions.partitions=1', '--transactions.per-partition=20'] };
    const small = await context.startCluster({ flags });
    await runChecks(context, 'FlinkRecovery', [small.address, context.directory], 'flink');
  },
};
