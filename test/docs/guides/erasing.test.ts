/** Follows docs/using/erasing.md, after the setup of the browser guide. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { blocksToRun, Guide, needsBash, readyLineOf } from '../testing/guide.ts';

test("the guide to deleting a user's data works as written", needsBash, async () => {
  await using guide = new Guide('docs/using/erasing.md');
  const server = guide.start('fleetmq server --security.mode secured --listen.client.port 0');
  const ready = await readyLineOf(server);
  const address = new URL(ready.url).host;
  const setup = (part) => blocksToRun('docs/using/browsers.md').find(({ text }) => text.includes(part)).text;
  await guide.run(setup('fleetmq login').replace('fleetmq login', `$& --url ${address}`));
  await guide.run(setup('topic create messages'));
  await guide.run(setup('topic create presence'));
  await guide.runJs(setup('const backend').replace('127.0.0.1:7600', address));
  await using backend = guide.value('backend');
  for (const user of ['ann', 'bob', 'cy']) {
    await backend
      .producer()
      .send([
        { topic: 'messages', key: 'lobby', value: user, headers: { 'fleetmq-subject': user } },
        { topic: 'presence', key: 'lobby', value: '{}', headers: { 'fleetmq-subject': user } },
        ...['inbox', 'reports'].map((topic) => ({ topic, key: user, value: user })),
        ...['todos', 'members'].map((topic) => ({ topic, key: `${user}/1`, value: user })),
      ]);
  }
  const countsIn = (output) => Array.from(output.matchAll(/^\w+ +(\d+) +20/gm), ([, count]) => Number(count));

  await guide.sh('erasable=true');
  await guide.js('revokeTokens');
  assert.deepEqual(countsIn(await guide.sh('--dry-run')), Array(10).fill(1));
  await guide.js('admin.erase');
  assert.deepEqual(guide.value('[count, notErased, goneByMs > erasedAtMs]'), [1, [], true]);
  assert.deepEqual(countsIn(await guide.sh('erase presence')), [1]);
  await guide.sh('--subjects-file');
  const status = await guide.sh('--status');
  assert.deepEqual(countsIn(status), Array(5).fill(0));
  assert.match(status, /will be gone everywhere by/);
  await guide.js('erasureStatus');
  assert.ok(guide.value('holders').some(({ kind }) => kind === 'disk'));
  const { records } = await backend.history({ topic: 'messages', onlyKeys: ['lobby'] });
  assert.deepEqual(
    records.map(({ subject }) => subject),
    ['cy'],
  );
  guide.end();

  const undated = async () => (await backend.admin.erasureStatus('messages')).holders.filter(({ untilMs }) => !untilMs);
  assert.deepEqual(await undated(), []);
  mkdirSync(join(ready.data, 'broker-1.bak'));
  assert.match((await undated())[0].description, /"\.\.\/broker-1\.bak", which FleetMQ does not know/);
});
