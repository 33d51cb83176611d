/**
 * A single message's delay comes from the number of its steps, which hardly depends on the machine. A busy one adds up to 2% of the
 * calls and a few promises, so each limit is 5 to 12% above its count.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fleetmq } from '../deploy/testing/command.ts';

const limits = {
  record: { calls: 2_020, promises: 58 },
  chat: { calls: 2_200, promises: 68 },
  job: { calls: 5_800, promises: 122 },
  /** One request with a batch for each of 100 partitions. */
  spread: { calls: 96_000, promises: 90 },
};
const messagesPerRound = 50;
const probe = new URL('./testing/message-cost-probe.mjs', import.meta.url).href;
const skip = process.platform === 'win32' && 'needs SIGUSR2';

test('one message at a time costs the server few calls and promises', { skip }, async (t) => {
  using data = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-message-cost-'));
  const variables = { NODE_OPTIONS: `--import=${probe}` };
  await using server = fleetmq(['server', `--data.folder=${data.path}`, '--listen.client.port=0'], variables);
  const { url, pid } = await server.ready();
  await using client = await connect({ url });
  for (const topic of ['events', 'chat']) await client.admin.topics.create(topic, { partitions: 12 });
  await client.admin.topics.create('wide', { partitions: 100 });
  await client.admin.queues.create('mail');
  const producer = client.producer();
  const events = client.consumer({ topic: 'events', group: 'g', from: 'earliest' })[Symbol.asyncIterator]();
  const chat = client.consumer({ topic: 'chat', onlyKeys: ['room'], from: 'earliest' })[Symbol.asyncIterator]();
  const wide = client.consumer({ topic: 'wide', from: 'earliest' })[Symbol.asyncIterator]();
  const mail = client.queue('mail');
  let onJob: () => void;
  mail.work(() => onJob(), { concurrency: 16 });
  const value = 'x'.repeat(200);
  const exchanges = {
    record: (n) => Promise.all([events.next(), producer.send('events', value, { key: `k${n}` })]),
    chat: () => Promise.all([chat.next(), producer.send('chat', value, { key: 'room' })]),
    job: () => Promise.all([new Promise((resolve) => (onJob = resolve)), mail.add(value)]),
    async spread() {
      const partitions = Array.from({ length: 100 }, (_, partition) => partition);
      await Promise.all(partitions.map((partition) => producer.send('wide', value, { partition })));
      for (const _ of partitions) await wide.next();
    },
  };

  const reports = () => [...server.stderr().matchAll(/^counted: (\d+) calls, (\d+) promises$/gm)];
  const report = async () => {
    const { length } = reports();
    process.kill(pid, 'SIGUSR2');
    const [, calls, promises] = await waitFor('the report', () => reports()[length]);
    return { calls: calls / messagesPerRound, promises: promises / messagesPerRound };
  };
  const round = async (exchange) => {
    await report();
    for (let n = 0; n < messagesPerRound; n++) await exchange(n);
    return await report();
  };

  for (const [kind, exchange] of Object.entries(exchanges)) {
    await t.test(kind, async () => {
      for (let n = 0; n < 20; n++) await exchange(n);
      // A round may include a heartbeat or a new stream.
      const rounds = [await round(exchange), await round(exchange), await round(exchange), await round(exchange)];
      const calls = Math.min(...rounds.map((each) => each.calls));
      const promises = Math.min(...rounds.map((each) => each.promises));
      const counts = `${Math.round(calls)} calls and ${Math.round(promises)} promises`;
      t.diagnostic(`${kind}: ${counts}`);
      assert.ok(calls > 250 && promises > 0, `the probe has missed work: ${counts}`);
      assert.ok(calls <= limits[kind].calls && promises <= limits[kind].promises, counts);
    });
  }
  await events.return();
  await chat.return();
  await wide.return();
});
