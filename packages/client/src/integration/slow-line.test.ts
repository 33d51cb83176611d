import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slowLine } from '@fleetmq/shared/runtime/testing/slow-line';
import { connect as connectNode } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { connect as connectPage } from '../web.ts';

test('a response may outlast the heartbeat timeout as long as its bytes keep arriving', async () => {
  await using cluster = await FakeCluster.start({ topics: { t: 1 }, heartbeatMs: 100 });
  {
    await using client = await connectNode({ url: cluster.url });
    await client.producer().send('t', new Uint8Array(100_000));
  }
  await using line = await slowLine({ target: Number(new URL(cluster.url).port), down: 50_000 });
  const read = async (connect: typeof connectNode | typeof connectPage): Promise<number[]> => {
    await using client = await connect({ url: `http://127.0.0.1:${line.port}` });
    const lengths: number[] = [];
    // With these options, the consumer abandons a stream after 1.3 s of silence.
    const options = {
      topic: 't',
      from: 'earliest',
      until: 'end',
      heartbeatMs: 100,
      unavailableTimeoutMs: 120_000,
    } as const;
    for await (const { value } of client.consumer(options)) lengths.push(value?.length ?? 0);
    return lengths;
  };
  const before = cluster.subscriptions;
  assert.deepEqual(await Promise.all([read(connectNode), read(connectPage)]), [[100_000], [100_000]]);
  assert.equal(cluster.subscriptions - before, 2, 'none is opened again');
});
