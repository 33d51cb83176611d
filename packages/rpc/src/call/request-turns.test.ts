import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { createLaneTransport } from '../lane/client.ts';
import { callers, collect, startServer, streamingRoutes } from '../testing/rpc-server.ts';

const large = 'x'.repeat(7 * 2 ** 20);
const limits = { readMaxBytes: 2 ** 24, writeMaxBytes: 2 ** 24 };

/** The test grants each turn. */
function manualTurns() {
  const turns = { waiting: [], ended: 0 };
  turns.take = (signal) =>
    new Promise((resolve, reject) => {
      turns.waiting.push(() => resolve(() => turns.ended++));
      signal.addEventListener('abort', () => reject(signal.reason));
    });
  turns.next = () => waitFor('a request for a turn', () => turns.waiting.shift());
  return turns;
}

test('on every transport, only a large request waits for a turn, which its response ends', async () => {
  const turns = manualTurns();
  let served = 0;
  await using stack = new AsyncDisposableStack();
  const services = [streamingRoutes(() => served++)];
  const { url } = stack.use(await startServer({ services, limits, largeRequests: turns })).address;
  const viaFetch = (request) =>
    fetch(`${url}/${StreamingService.typeName}/UpdateQuery`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'connect-protocol-version': '1' },
      body: JSON.stringify(request),
    }).then((response) => response.text());
  // Our own client would refuse to send this much. Connect's gRPC client reaches the lane too.
  const others = callers(url).filter((caller) => stack.use(caller).name !== 'lane');
  const senders = others.map(({ client }) => client.updateQuery);
  for (const [index, send] of [viaFetch, ...senders].entries()) {
    const sent = send({ queryId: 'large', clientId: large });
    const grant = await turns.next();
    // A call that was made later is served first.
    await viaFetch({ queryId: 'small' });
    assert.deepEqual([served, turns.ended], [2 * index + 1, index]);
    grant();
    await sent;
    assert.deepEqual([served, turns.ended], [2 * index + 2, index + 1]);
  }
});

test('each large request of a stream takes a turn, and a canceled call leaves none behind', async () => {
  const turns = manualTurns();
  await using server = await startServer({ limits, largeRequests: turns });
  await using transport = createLaneTransport({ baseUrl: server.address.url, limits });
  const client = createClient(StreamingService, transport);
  async function* requests() {
    for (const clientId of [large, 'small', large]) yield { clientId };
  }
  const responses = collect(client.interactiveQuery(requests()));
  (await turns.next())();
  const grantSecond = await turns.next();
  await waitFor('the end of the first turn', () => turns.ended === 1);
  grantSecond();
  assert.deepEqual(
    (await responses).map(({ queryId }) => queryId.length),
    [large.length, 5, large.length],
  );
  assert.equal(turns.ended, 2);

  const cancel = new AbortController();
  const hanging = client.updateQuery({ queryId: 'hang', clientId: large }, { signal: cancel.signal });
  (await turns.next())();
  cancel.abort();
  await assert.rejects(hanging);
  await waitFor('the end of the last turn', () => turns.ended === 3);
});
