/** Runs the curl commands of docs/using/other-languages.md. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { languages, loginOf } from '../examples/testing/programs.ts';
import { settings } from '../messages/testing/calls.ts';
import { readPage } from './testing/markdown.ts';

const { skip } = languages.curl;
const options = { controllers: 1, brokers: 1, settings };
const blocks = Array.from(readPage('docs/using/other-languages.md').matchAll(/```sh\n(.*?)```/gs), ([, text]) => text);

/** Returns the output of the block that has this text. */
async function run(fleet, text) {
  const script = blocks.find((block) => block.includes(text)).replaceAll('http://127.0.0.1:7600', fleet.url);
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

test('the commands create and revoke a token', { skip }, async () => {
  await using fleet = await startFleet({ ...options, secure: true });
  assert.match(await run(fleet, 'CreateToken'), /^\{"token":"[^"]+","expiresIn":"900s"\}\{\}$/);
});
