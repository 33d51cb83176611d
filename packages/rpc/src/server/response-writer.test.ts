/** Every transport counts its large responses in the listener's budget. test/streams has the clients that do not read. */
import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { after, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MessageBudget } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import * as fc from 'fast-check';
import { createCallEnvironment } from '../call/environment.ts';
import { slicesOf } from '../lane/frames.ts';
import { callers, collect, startServer } from '../testing/rpc-server.ts';
import { ResponseWriter, webWriting } from './response-writer.ts';

const text = 'x'.repeat(700_000);
const budget = new MessageBudget({ bytesMax: 2 ** 20, patienceMs: 60_000, clock: nodeClock, timers: nodeTimers });
const releases = [];
function claimFor({ connection }) {
  const claim = budget.claim(connection);
  const release = claim.release.bind(claim);
  claim.release = (wasRead) => {
    if (claim.bytes > 0) releases.push([claim.bytes > text.length, wasRead]);
    release(wasRead);
  };
  return claim;
}
const server = await startServer({ claimFor });
after(() => server.cut());

const calls = {
  raw: async (client) => (await client.updateQuery({ queryId: text })).errorMessage,
  typed: async (client) => (await client.closeQuery({ queryId: text })).errorMessage.split(' ')[0],
  stream: async (client) => Buffer.from((await collect(client.subscribe({ topics: [text] })))[0].cursor).toString(),
};

for (const caller of callers(server.address.url)) {
  test(`${caller.name}: a response counts until it is read, and is refused while the budget is full`, async () => {
    await using _caller = caller;
    for (const call of Object.values(calls)) {
      assert.equal(await call(caller.client), text);
      await waitFor('the release', () => budget.bytes === 0);
      assert.deepEqual(releases.splice(0), [[true, true]]);

      const unread = budget.claim({});
      unread.hold([new Uint8Array(2 * budget.bytesMax)]);
      await assert.rejects(call(caller.client), /response buffer is full/);
      assert.equal((await caller.client.updateQuery({ queryId: 'small' })).errorMessage, 'small');
      unread.release();
    }
  });
}

test('large responses for many callers leave turns for other work, and a small one does not wait for them', async () => {
  const environment = createCallEnvironment({}, { clock: nodeClock, timers: nodeTimers });
  const frame = new Uint8Array(2 ** 20);
  const sent = [];
  function send(name, bytes) {
    // Like a kernel with a large buffer, it takes everything at once.
    const output = new Writable({ write: (_chunk, _encoding, done) => done() });
    const outlet = { connection: {}, output, isGone: false, windowBytes: Number.POSITIVE_INFINITY };
    new ResponseWriter({}, environment, outlet, webWriting).write(bytes, undefined, () => sent.push(name));
  }
  for (let count = 0; count < 300; count++) send('large', frame);
  await nextTurn();
  send('small', frame.subarray(0, 20_000));
  await waitFor('all responses', () => sent.length === 301);
  assert.equal(sent[0], 'small');
});

test('slices have the bytes of their pieces, and all but the last are full', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 30 })), fc.integer({ min: 1, max: 20 }), (pieces, sliceBytes) => {
      const slices = [...slicesOf(pieces, sliceBytes)].map((slice) => Buffer.concat(slice));
      assert.deepEqual(Buffer.concat(slices), Buffer.concat(pieces));
      assert.equal(slices.length, Math.max(1, Math.ceil(Buffer.concat(pieces).length / sliceBytes)));
      assert.ok(slices.slice(0, -1).every(({ length }) => length === sliceBytes));
    }),
  );
});
