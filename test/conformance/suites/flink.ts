import { runChecks } from '../java/java.ts';
import type { Suite } from '../suite.ts';

export const suite: Suite = {
  client: 'Flink 2.2.1',
  covers: 'Its source and exactly-once sink, with `INCREMENTING` and `POOLING` IDs, through a failure and a recovery',
  async run(context) {
    const { address } = await context.startCluster();
    await runChecks(context, 'Flink', [address], 'flink');
  },
};
