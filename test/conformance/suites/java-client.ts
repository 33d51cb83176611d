import { runChecks } from '../java/java.ts';
import type { Suite } from '../suite.ts';

export const suite: Suite = {
  client: 'Java client 4.4.0',
  covers: 'Compression, both group protocols, static members, and transactions with offsets, timeouts and fencing',
  async run(context) {
    const { address } = await context.startCluster();
    await runChecks(context, 'Client', [address]);
  },
};
