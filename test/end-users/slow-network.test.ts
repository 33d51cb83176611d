/** A large message for visitors on slow networks takes longer than the gateway waits for a client that reads nothing. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http2 from 'node:http2';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeEnvelope } from '@connectrpc/connect/protocol';
import { startFleet } from '@fleetmq/testkit';

const messageBytes = 1_000_000;
const bytesPerMs = 250;

/** Resolves once the feed is open. `received` rejects if the stream is reset before the message has arrived. */
async function visit(t, fleet, token) {
  const session = http2.connect(fleet.url, { ca: fleet.security.ca });
  t.after(() => session.destroy());
  const stream = session.request({
    ':method': 'POST',
    ':path': '/fleetmq.v1.MessageService/Watch',
    'content-type': 'application/connect+json',
    authorization: `Bearer ${token}`,
  });
  const request = { feeds: [{ topic: 'news', keys: ['all'] }], asText: true };
  stream.end(encodeEnvelope(0, Buffer.from(JSON.stringify(request))));
  await once(stream, 'readable');
  const read = async () => {
    let bytes = 0;
    for await (const { length } of stream) {
      bytes += length;
      if (bytes > messageBytes) return true;
      await sleep(length / bytesPerMs);
    }
    return false;
  };
  return { received: read() };
}

test('visitors that keep reading get it, although together they fill the memory for responses', async (t) => {
  const gateway = { 'limits.answer-bytes': '4 MiB', 'limits.answer-patience-ms': '2s', 'limits.stall-ms': '3s' };
  await using fleet = await startFleet({ secure: true, brokers: 1, settings: { gateway } });
  await fleet.client.admin.topics.create('news', { partitions: 1 });
  const scope = [{ operation: 'READ', resourceType: 'topic', resourceName: 'news' }];
  const { token } = await fleet.client.createToken({ scope });
  const visitors = await Promise.all(Array.from({ length: 5 }, () => visit(t, fleet, token)));
  await fleet.client.producer().send('news', 'x'.repeat(messageBytes), { key: 'all' });
  assert.deepEqual(await Promise.all(visitors.map(({ received }) => received)), Array(5).fill(true));
});
