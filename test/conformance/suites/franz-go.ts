/** franz-go's chains of three consumer groups, whose members come and go, and which must see every record once. */
import { buildTests, runTest, version } from '../franz-go.ts';
import type { Suite } from '../suite.ts';

export const suite: Suite = {
  client: `franz-go ${version}`,
  covers: 'Its own `TestGroupETL` and `TestTxnEtl`, with both group protocols',
  async run(context) {
    await buildTests();
    const { address } = await context.startCluster();
    const env = { KGO_SEEDS: address, KGO_TEST_RF: '1', KGO_TEST_RECORDS: '20000', KGO_TEST_MAX_TOPIC_PARTS: '7' };
    await runTest(context, 'TestGroupETL', { env });
    await runTest(context, 'TestTxnEtl', { env });
  },
};
