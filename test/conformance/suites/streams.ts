import { runChecks } from '../java/java.ts';
import type { Suite } from '../suite.ts';

export const suite: Suite = {
  client: 'Kafka Streams 4.4.0',
  covers: '`exactly_once_v2` with a repartition and state stores, through a crash and a restore',
  async run(context) {
    const { address } = await context.startCluster();
    await runChecks(context, 'Streams', [address, context.directory]);
  },
};
