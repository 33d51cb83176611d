import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { createLaneTransport } from '../lane/client.ts';
import { callers, collect, startServer, streamingRoutes } from '../testing/rpc-server.ts';

const large = 'x'.repeat(7 * 2 ** 20);
const limits = { readMaxBytes: 2 ** 24, writeMaxBytes: 2 ** 24 };

/** The test grants each reservation. */
function manualBudget() {
  const budget = { waiting: [], released: 0 };
  budget.claim = () => ({
    wait: (_bytes, signal) =>
      new Promise((resolve, reject) => {
        budget.waiting.push(resolve);
        signal.addEventListener('abort', () => reject(signal.reason));
      }),
    release: () => budget.released++,
  });
  budget.next = () => waitFor('a request for memory', () => budget.waiting.shift());
  return budget;
}

test('on every transport, only a large request waits for memory, which its response frees', async () => {
  const budget = manualBudget();
  let served = 0;
  await using stack = new AsyncDisposableStack();
  const services = [streamingRoutes(() => served++)];
  const { url } = stack.use(await startServer({ services, limits, largeRequests: budget })).address;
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
    const grant = await budget.next();
    // A call that was made later is served first.
    await viaFetch({ queryId: 'small' });
    assert.deepEqual([served, budget.released], [2 * index + 1, index]);
    grant();
    await sent;
    assert.deepEqual([served, budget.released], [2 * index + 2, index + 1]);
  }
});

test('each large request of a stream reserves memory, and a canceled call keeps none', async () => {
  const budget = manualBudget();
  await using server = await startServer({ limits, largeRequests: budget });
  await using transport = createLaneTransport({ baseUrl: server.address.url, limits });
  const client = createClient(StreamingService, transport);
  async function* requests() {
    for (const clientId of [large, 'small', large]) yield { clientId };
  }
  const responses = collect(client.interactiveQuery(requests()));
  (await budget.next())();
  const grantSecond = await budget.next();
  await waitFor('the first release', () => budget.released === 1);
  grantSecond();
  assert.deepEqual(
    (await responses).map(({ queryId }) => queryId.length),
    [large.length, 5, large.length],
  );
  assert.equal(budget.released, 2);

  const cancel = new AbortController();
  const hanging = client.updateQuery({ queryId: 'hang', clientId: large }, { signal: cancel.signal });
  (await budget.next())();
  cancel.abort();
  await assert.rejects(hanging);
  await waitFor('the last release', () => budget.released === 3);
});
