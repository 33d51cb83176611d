/** Runs the curl commands of docs/using/other-languages.md. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { languages, loginOf } from '../examples/testing/programs.ts';
import { numbered, settings, stubOf } from '../messages/testing/calls.ts';
import { readPage } from './testing/markdown.ts';

const { skip } = languages.curl;
const options = { controllers: 1, brokers: 1, settings };
const blocks = Array.from(readPage('docs/using/other-languages.md').matchAll(/```sh\n(.*?)```/gs), ([, text]) => text);

/** Returns the output of the block that has this text. It can use the functions of other blocks. */
async function run(fleet, text) {
  const functions = blocks
    .join('')
    .match(/^\w+\(\) .*\n/gm)
    .join('');
  const script = (functions + blocks.find((block) => block.includes(text))).replaceAll(
    'http://127.0.0.1:7600',
    fleet.url,
  );
  const env = { PATH: process.env.PATH, ...(fleet.security && loginOf(fleet)) };
  return (await promisify(execFile)('bash', ['-e', '-c', script], { env })).stdout;
}

test('the commands create topics, publish, consume, lease a job and read lag', { skip }, async () => {
  await using fleet = await startFleet(options);
  await run(fleet, 'CreateTopic');
  assert.match(await run(fleet, '/Publish'), /"receipts".*"text":"two teas"/s);
  await fleet.client.queue('emails').add('ann');
  await waitFor('a lag and a backlog of 1', async () => (await run(fleet, 'CreateTopic')).endsWith('"1"\n"1"\n'));
  assert.match(await run(fleet, '/Work'), /"text":"ann".*"ref":"0:0"/s);
});

test("the commands read a job's progress and result, and cancel a job", { skip }, async () => {
  await using fleet = await startFleet(options);
  await using stub = stubOf(fleet.url);
  const { queues } = fleet.client.admin;
  const [queue, ref] = ['emails', '0:7'];
  const leaseEight = async () => {
    await queues.create(queue, { partitions: 1, keepResultsMs: 600_000, leaseMs: 600_000 });
    await stub.publish({ topic: queue, messages: numbered(8) });
    await waitFor('the jobs', async () => (await queues.describe(queue)).waiting === 8);
    return (await stub.work({ queue, maxJobs: 8 })).cursor;
  };
  await stub.work({ queue, cursor: await leaseEight(), leave: true, results: [{ ref, text: 'sent' }] });
  assert.match(await run(fleet, 'GetJob'), /COMPLETED.*"result": "sent".*"skipped"/s);

  await queues.delete(queue);
  const cursor = await leaseEight();
  await stub.work({ queue, cursor, extend: true, progress: [{ ref, json: '40' }] });
  assert.match(await run(fleet, 'GetJob'), /RUNNING.*"progress": "40".*"count":1/s);
  assert.partialDeepStrictEqual((await stub.work({ queue, cursor, leave: true })).lost, [{ ref, cancelled: true }]);
});

test('the commands create and revoke a token', { skip }, async () => {
  await using fleet = await startFleet({ ...options, secure: true });
  assert.match(await run(fleet, 'CreateToken'), /^\{"token":"[^"]+","expiresIn":"900s"\}\{\}$/);
});
