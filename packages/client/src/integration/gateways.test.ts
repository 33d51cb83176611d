import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect as connectNode } from '../node.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { codec, connect as connectWeb } from '../web.ts';

for (const [name, connect] of [
  ['Node', connectNode],
  ['a browser', connectWeb],
] as const) {
  test(`in ${name}, producers, consumers and calls fail over to the next gateway when one is down`, async () => {
    await using cluster = await FakeCluster.start({ topics: { t: 1 } });
    const first = await cluster.startGateway();
    await cluster.stopBroker(2);
    const url = [`http://${cluster.broker(2)}`, first.address.url, cluster.url];
    await using client = await connect({ url, timeoutMs: 120_000 });
    await using producer = client.producer();
    await producer.send('t', 'a');
    const values: (string | null)[] = [];
    const options = { topic: 't', from: 'earliest', until: { count: 2 }, value: codec.string } as const;
    for await (const { value } of client.consumer(options)) {
      values.push(value);
      if (values.length > 1) break;
      await first.close({ drainMs: 0 });
      await producer.send('t', 'b');
    }
    assert.deepEqual(values, ['a', 'b']);
    assert.equal((await client.admin.topics.list()).length, 1);
    await assert.rejects(connect({ url: [] }), { code: 'INVALID_CONFIG' });
  });
}
