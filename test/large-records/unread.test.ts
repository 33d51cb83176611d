/** A response with a large record counts against the gateway's limit until its Connect client has read it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { large, textOf } from './testing/records.ts';

test('a Pull in JSON is refused while an earlier one is unread, until that is read or dropped', async () => {
  const settings = { gateway: { 'limits.answer-bytes': '16 MiB', 'limits.answer-patience-ms': '1m' } };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, settings });
  await fleet.client.admin.createTopic('rows', { partitions: 1, config: large });
  using wire = await connectWire(fleet.url);
  assert.equal(await wire.produce('rows', [{ value: textOf('row') }]), 0);
  async function pull() {
    const options = { method: 'POST', headers: { 'content-type': 'application/json' }, agent: false };
    const sent = request(`${fleet.url}/fleetmq.v1.MessageService/Pull`, options).end('{"topic":"rows"}');
    const [response] = await once(sent, 'response');
    return response;
  }
  /** Returns a response with the record, without reading its body. */
  const pullRecord = () =>
    waitFor('the record', async () => {
      const response = await pull();
      if (Number(response.headers['content-length']) > 2 ** 24) return response;
      await text(response);
    });

  for (const finish of [text, (response) => response.destroy()]) {
    const unread = await pullRecord();
    await waitFor('a refusal', async () => /full of unread responses/.test(await text(await pull())));
    await finish(unread);
  }
  (await pullRecord()).destroy();
});
