/** Runs the Go and Python programs of docs/reference/protocol.md beside each other, and kills them in the middle of a backlog. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { readPage } from '../docs/testing/markdown.ts';
import { needsGo, needsPython } from '../foreign/toolchains.ts';
import { generateGo, generatePython } from './testing/generate.ts';
import { committedValues, recordsWith, stubsOf } from './testing/stubs.ts';

const scratch = mkdtempSync(join(tmpdir(), 'fleetmq-stub-examples-'));
after(() => rmSync(scratch, { recursive: true }));

function writeExample(language, file) {
  const [, code] = new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'ms').exec(readPage('docs/reference/protocol.md'));
  const directory = join(scratch, language);
  mkdirSync(directory);
  writeFileSync(join(directory, file), code.replaceAll('example.com/app/', 'example.com/foreign/'));
  return directory;
}

async function buildExamples() {
  const python = writeExample('python', 'shout.py');
  const buildGo = await generateGo(writeExample('go', 'main.go'));
  return { python: [await generatePython(python), join(python, 'shout.py')], go: [await buildGo('.')] };
}

test('the examples share a topic and copy it exactly once', { skip: needsGo.skip || needsPython.skip }, async (t) => {
  const programs = await buildExamples();
  const topics = { words: { partitions: 4 }, shouts: { partitions: 1 } };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics });
  using rpc = stubsOf(fleet.url);
  const words = [];
  const shouts = () => committedValues(rpc, { topic: 'shouts' });
  const start = (name) => {
    const [command, ...args] = programs[name];
    const child = spawn(command, [...args, new URL(fleet.url).host, name], { stdio: 'inherit' });
    t.after(() => child.kill('SIGKILL'));
    return child;
  };
  async function addBacklog() {
    for (let partition = 0; partition < 4; partition++) {
      const batch = Array.from({ length: 1_500 }, (_, index) => `word-${words.length + index}`);
      await rpc.Produce({
        topicPartition: { topic: 'words', partition },
        records: recordsWith(batch),
        acks: 'ACK_ALL',
      });
      words.push(...batch);
    }
  }
  async function untilCommits(name) {
    const lastOf = () =>
      rpc.DescribeTransaction({ transactionalId: name }).then(({ transaction }) => transaction.lastOutcome);
    await waitFor(`a commit of ${name}`, async () => (await lastOf()) === 'committed', { retryErrors: true });
  }

  for (const name of Object.keys(programs)) {
    await addBacklog();
    const child = start(name);
    await untilCommits(name);
    child.kill('SIGKILL');
  }
  const children = Object.keys(programs).map(start);
  await addBacklog();
  await waitFor('both members', async () => {
    const { members } = await rpc.DescribeGroup({ groupId: 'shouters' });
    return members.length === 2 && members.every(({ assignment }) => assignment.length === 2);
  });
  await addBacklog();
  await waitFor(
    'the end of the backlog',
    async () => (await rpc.DescribeGroup({ groupId: 'shouters' })).group.lag === 0,
  );
  assert.deepEqual((await shouts()).sort(), words.map((word) => word.toUpperCase()).sort());
  assert.deepEqual(
    children.map(({ exitCode }) => exitCode),
    [null, null],
  );
});
