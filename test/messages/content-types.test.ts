/** A call with the wrong content type gets advice that fits its kind. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';

test('a unary call is told to send JSON, and a stream that it needs a client', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1 });
  for (const [method, type, advice] of [
    ['Publish', 'text/plain', /for JSON send content-type: application\/json/],
    ['Watch', 'application/json', /it is a stream, which needs a generated client/],
  ]) {
    const request = { method: 'POST', headers: { 'content-type': type }, body: '{}' };
    const response = await fetch(`${fleet.url}/fleetmq.v1.MessageService/${method}`, request);
    assert.equal(response.status, 415);
    assert.match((await response.json()).message, advice);
  }
});
