/**
 * `compose.ts PROJECT BASE_IMAGE` runs the commands of the README's "One contract" section as they are written, and then kills a
 * broker of the cluster that they have started. .ci/compose provides the Docker engine, and a project name that is unique on it.
 *
 * Each step depends on the previous ones, so the first failure ends the run. The last line is `N passed, N failed`.
 */
import assert from 'node:assert/strict';
import { type Client, codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { formatSeconds, print, refuse } from '../../scripts/tools.ts';
import { blocksToRun } from '../docs/testing/guide.ts';
import { readPage } from '../docs/testing/markdown.ts';
import { assertPortIsFree, ComposeProject } from './testing/compose-project.ts';

const gatewayPort = 7600;
const topic = 'orders';
const writesPerPhase = 100;
const waitOptions = { timeoutMs: 120_000, intervalMs: 100 };
const runTimeoutMs = 20 * 60_000;

const [projectName, baseImage] = process.argv.slice(2);
if (baseImage === undefined) refuse('compose', 'start this with `.ci/run compose`');
const interrupt = new AbortController();
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interrupt.abort());
// An interrupt also ends the reader of this output, which must not prevent the cleanup.
process.stdout.on('error', () => interrupt.abort());
const signal = AbortSignal.any([interrupt.signal, AbortSignal.timeout(runTimeoutMs)]);
const totals = { passed: 0, failed: 0 };

try {
  await step(`no other server has port ${gatewayPort}`, () => assertPortIsFree(gatewayPort));
  await testProject();
} catch (error) {
  totals.failed++;
  print(`FAILED  ${error.stack}`);
  if (signal.aborted) print(`The run was interrupted, or has taken more than ${formatSeconds(runTimeoutMs)}.`);
}
print(`${totals.passed} passed, ${totals.failed} failed`);
process.exit(totals.failed === 0 ? 0 : 1);

async function testProject(): Promise<void> {
  await using project = new ComposeProject(projectName, baseImage, signal);
  try {
    const published = await followReadme(project);
    await killLeader(project, published);
  } catch (error) {
    print(await project.describe());
    throw error;
  }
}

async function step<Result>(name: string, action: () => Result | Promise<Result>): Promise<Result> {
  signal.throwIfAborted();
  print(name);
  const started = performance.now();
  const result = await action();
  totals.passed++;
  print(`  passed in ${formatSeconds(performance.now() - started)}`);
  return result;
}

function readCommands(): string[] {
  const section = /^## One contract\n.*?(?=^## )/ms.exec(readPage('README.md'))?.[0] ?? '';
  const blocks = blocksToRun('README.md').filter(({ text }) => section.includes(text));
  return blocks.flatMap(({ text }) => text.trim().split(/(?<!\\)\n+/));
}

/** Returns the texts of the messages that the README publishes. */
async function followReadme(project: ComposeProject): Promise<string[]> {
  const commands = readCommands();
  const commandWith = (text: string) =>
    commands.find((command) => command.includes(text)) ?? assert.fail(`the README's section has no \`${text}\``);
  assert.equal(commandWith('docker-compose up'), commands[0]);
  const publish = commandWith('MessageService/Publish');
  const pull = commandWith('MessageService/Pull');
  const readChanges = () => project.run('git diff HEAD --numstat && git ls-files --others --exclude-standard');

  const changesBefore = await readChanges();
  const outputs = new Map<string, string>();
  for (const command of commands) outputs.set(command, await step(`$ ${command}`, () => project.run(command)));

  const { messages } = JSON.parse(/--data '(.*)'/s.exec(publish)[1]);
  await step('the pulled message is the published one', () => {
    const contentOf = ({ key, text }) => ({ key, text });
    assert.equal(JSON.parse(outputs.get(publish)).receipts.length, messages.length);
    assert.deepEqual(JSON.parse(outputs.get(pull)).messages?.map(contentOf), messages.map(contentOf));
  });
  await step('the commands have changed no file', async () => assert.equal(await readChanges(), changesBefore));
  return messages.map(({ text }) => text);
}

async function killLeader(project: ComposeProject, published: readonly string[]): Promise<void> {
  await using client = await connect({ url: `http://127.0.0.1:${gatewayPort}` });
  const describePartition = async () => (await client.admin.topics.describe(topic)).topic.partitions[0];
  const isReplicated = async () => (await describePartition()).inSyncReplicas.length === 3;
  await step('the topic has three replicas in sync', () => waitFor('three replicas', isReplicated, waitOptions));
  const { leaderId } = await describePartition();
  const leader = `broker-${leaderId}`;

  const acknowledged = await step(`writes continue when their leader, ${leader}, is killed`, async () => {
    const values = await writeDuring(client, () => project.run(`docker-compose kill -s SIGKILL ${leader}`));
    assert.notEqual((await describePartition()).leaderId, leaderId);
    return values;
  });
  await step('every acknowledged record is stored once, in order', async () => {
    assert.deepEqual(await readAll(client), [...published, ...acknowledged]);
  });
  await step(`${leader} restarts and catches up`, async () => {
    assert.ok(!(await isReplicated()));
    await project.run(`docker-compose start ${leader}`);
    await waitFor('three replicas', isReplicated, waitOptions);
  });
}

/** Writes before, during and after the fault, and returns the acknowledged values. Every write must succeed. */
async function writeDuring(client: Client, fault: () => Promise<unknown>): Promise<string[]> {
  const producer = client.producer({ value: codec.string });
  const acknowledged: string[] = [];
  const write = async () => {
    signal.throwIfAborted();
    const value = `order ${acknowledged.length}`;
    await producer.send(topic, value);
    acknowledged.push(value);
  };
  let isFaultPending = true;
  const writeUntilFault = async () => {
    while (isFaultPending) await write();
  };
  const causeFault = () =>
    fault().finally(() => {
      isFaultPending = false;
    });

  for (let count = 0; count < writesPerPhase; count++) await write();
  await Promise.all([writeUntilFault(), causeFault()]);
  for (let count = 0; count < writesPerPhase; count++) await write();
  return acknowledged;
}

function readAll(client: Client): Promise<string[]> {
  const records = client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string, signal });
  return Array.fromAsync(records, ({ value }) => value);
}
