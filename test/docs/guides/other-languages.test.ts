/** Builds and runs the examples with the commands of docs/using/other-languages.md. ../other-languages.test.ts runs its curl calls. */
import assert from 'node:assert/strict';
import { cpSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { smallJvm } from '../../conformance/java/java.ts';
import { languages, python } from '../../examples/testing/programs.ts';
import { buf, needsGo } from '../../foreign/toolchains.ts';
import { Guide, readyLineOf } from '../testing/guide.ts';
import { root } from '../testing/markdown.ts';

const skip = Object.values(languages).find((language) => language.skip)?.skip;

test('the first Go program publishes and pulls on an open server', needsGo, async () => {
  // Go keeps its settings and caches.
  const env = { ...process.env, HOME: homedir() };
  delete env.PATH;
  await using guide = new Guide('docs/using/other-languages.md', { env });
  guide.env.PATH = [guide.env.PATH, dirname(buf)].join(delimiter);
  const { url } = await readyLineOf(guide.start('fleetmq server --listen.client.port 0'));
  guide.env.FLEETMQ_URL = url;
  guide.replace['127.0.0.1:7600'] = new URL(url).host;

  await guide.sh('--only v1');
  writeFileSync(join(guide.directory, 'orders/main.go'), guide.take('package main'));
  const run = guide.take('go run');
  assert.equal(await guide.run(run), 'two teas\n');
  assert.equal(await guide.run(run), 'two teas\n', 'the first run has committed its message');
});

test('the examples build and run as the guide says', { skip }, async () => {
  // The toolchains keep their settings and caches, and pip installs into the tests' virtual environment.
  const env = { ...process.env, HOME: homedir(), MAVEN_OPTS: smallJvm.join(' '), PYTHONUNBUFFERED: '1' };
  delete env.PATH;
  await using guide = new Guide('docs/using/other-languages.md', { env });
  guide.env.PATH = [dirname(python()[0]), guide.env.PATH].join(delimiter);
  for (const path of ['examples/python', 'examples/go', 'examples/java', 'examples/curl', 'proto']) {
    const filter = (source) => !/examples\/(go\/(stubs|orders|emails)|java\/target)$/.test(source);
    cpSync(join(root, path), join(guide.directory, path), { recursive: true, filter });
  }
  symlinkSync(join(root, 'node_modules'), join(guide.directory, 'node_modules'));
  const server = guide.start('fleetmq dev --secure --controllers 1 --brokers 1 --port 0');
  guide.replace['https://127.0.0.1:7600'] = (await readyLineOf(server)).gateway.url;

  /** Runs a program until it prints this text, and then presses Ctrl-C. */
  async function runUntil(command, text) {
    const program = guide.start(command);
    await program.prints(new RegExp(text));
    process.kill(-program.child.pid, 'SIGINT');
    await program.closed;
  }

  for (const text of ['--only v1', 'package main', 'go run', '/Publish']) guide.take(text);
  guide.take('protos_and_services'); // test/examples/languages.test.ts runs it.
  await guide.sh('topic create orders');
  const programs = guide.take('pip install').split('\n\n');
  for (const command of programs) await runUntil(command, `table-7: ${/'([a-z ]+)'\)?$/m.exec(command)[1]}`);

  const [create, add, ...workers] = guide.take('queue create').trimEnd().split('\n');
  await guide.run(create);
  for (const worker of workers) {
    await guide.run(add);
    await runUntil(worker, 'alice@example.com');
  }
  const unfinished = 'fleetmq queue jobs emails -o json';
  await waitFor('the jobs have completed', async () => JSON.parse(await guide.run(unfinished)).length === 0);
  assert.deepEqual([programs.length, workers.length], [4, 4]);

  for (const call of ['/Work', 'CreateToken', 'CreateTopic', 'GetJob']) guide.take(call);
  guide.end();
});
