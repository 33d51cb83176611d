/** Runs the Python, Go, Java and curl programs in examples/ on a secured cluster, and the guide's short Python program. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { startBalancer } from '../conformance/balancer.ts';
import { readPage, root } from '../docs/testing/markdown.ts';
import { needsPython } from '../foreign/toolchains.ts';
import { settings } from '../messages/testing/calls.ts';
import { group, languages, loginOf, python, startProgram, topic } from './testing/programs.ts';

const options = { controllers: 1, brokers: 1, settings, topics: { [topic]: { partitions: 1 } } };
const fleet = await startFleet({ ...options, secure: true });
after(() => fleet[Symbol.asyncDispose]());
const { admin } = fleet.client;
const producer = fleet.client.producer();

/** Leaves the group's position before the start of the log, which Pull warns of. */
async function deleteUnreadRecord() {
  await admin.groups.reset(group, 'latest', { partitions: [{ topic, partition: 0 }] });
  const { offset } = await producer.send(topic, 'deleted');
  await admin.deleteRecords([{ topic, partition: 0, beforeOffset: Number(offset) + 1 }]);
}

for (const [name, { skip, command }] of Object.entries(languages)) {
  test(`${name} outlasts an outage, publishes, consumes, logs warnings and leaves`, { skip }, async () => {
    await deleteUnreadRecord();
    const ports: number[] = [];
    using balancer = await startBalancer(ports);
    const login = loginOf({ url: `https://127.0.0.1:${balancer.port}`, security: fleet.security });
    using program = startProgram([...command(), 'one "coffee"', name], login);
    await program.until('six retries', () => program.log.match(/retrying/g)?.length >= 6);
    ports.push(Number(new URL(fleet.url).port));
    await program.until('both messages', () => program.lines.length >= 2);

    // A JVM reports the signal even after a clean shutdown.
    assert.equal(await program.stop(), name === 'Java' ? 143 : 0, program.log);
    assert.deepEqual(program.lines, ['table-7: one "coffee"', `table-7: ${name}`]);
    assert.match(program.log, /were deleted before they were read/);
    assert.deepEqual((await admin.groups.describe(group)).members, []);
    assert.deepEqual(
      await Array.fromAsync(fleet.client.consumer({ topic, group, from: 'earliest', until: 'end' })),
      [],
    );
  });

  test(`${name} does not retry a wrong password`, { skip }, async () => {
    using program = startProgram(command(), { ...loginOf(fleet), FLEETMQ_PASSWORD: 'a wrong password' });
    assert.equal(await program.exitCode, 1);
    assert.match(program.log, /unauthenticated/i);
    assert.doesNotMatch(program.log, /retrying.*password/);
  });
}

for (const [name, { skip, worker: command }] of Object.entries(languages)) {
  test(`the ${name} worker reports failures, extends a lease, and finishes its job when stopped`, {
    skip,
  }, async () => {
    const leaseMs = 6_000;
    await admin.queues.create('emails', { attempts: 1, leaseMs });
    await using _deleted = { [Symbol.asyncDispose]: () => admin.queues.delete('emails') };
    const counts = () => admin.queues.describe('emails');
    const add = (value) => fleet.client.queue('emails', { value: codec.bytes }).add(Buffer.from(value));
    using worker = startProgram(command(), loginOf(fleet));
    await add([0xff]);
    await worker.until('a dead job', async () => (await counts()).dead === 1);

    // The handler blocks until its output is read.
    const address = 'a'.repeat(900_000);
    worker.child.stdout.pause();
    await add(address);
    await worker.until('a running job', async () => (await counts()).running === 1);
    const exitCode = worker.stop();
    await sleep(1.5 * leaseMs);
    assert.equal((await counts()).running, 1);
    worker.child.stdout.resume();

    assert.equal(await exitCode, name === 'Java' ? 143 : 0, worker.log);
    assert.deepEqual(worker.lines, [`sent to ${address}`]);
    const [{ error }, ...others] = await Array.fromAsync(admin.queues.jobs('emails'));
    assert.match(error, /UnicodeDecodeError|not text|exited with 5/);
    assert.deepEqual(others, []);
  });
}

for (const [name, { skip, worker: command }] of Object.entries(languages)) {
  test(`the ${name} worker holds only the job that it runs, so a crash cannot repeat another`, { skip }, async () => {
    await admin.queues.create('emails', { partitions: 1, leaseMs: 6_000 });
    await using _deleted = { [Symbol.asyncDispose]: () => admin.queues.delete('emails') };
    const counts = () => admin.queues.describe('emails');
    const emails = fleet.client.queue('emails', { value: codec.string });
    // The second handler blocks until its output is read.
    for (const address of ['first', 'a'.repeat(900_000), 'last']) await emails.add(address);
    await waitFor('the jobs', async () => (await counts()).waiting === 3);
    using worker = startProgram(command(), loginOf(fleet));
    worker.child.stdout.pause();
    await worker.until('the second job', async () => (await counts()).waiting <= 1);
    assert.partialDeepStrictEqual(await counts(), { waiting: 1, running: 1 });
    worker.child.stdout.resume();
    await worker.until('the last job', () => worker.lines.includes('sent to last'));
    await worker.stop();
  });
}

const oversizedCalls = {
  Python: () =>
    python(
      '-c',
      `import grpc
from python.connection import call, channel
protos, services = grpc.protos_and_services("fleetmq/v1/fleetmq.proto")
call(services.MessageServiceStub(channel).Publish, protos.PublishRequest(topic="x" * 4_500_000))`,
    ),
  curl: () => ['bash', '-c', 'source curl/connection.sh; call Publish "$(printf %4500000s {})"'],
};
for (const [name, command] of Object.entries(oversizedCalls)) {
  test(`${name} does not retry an oversized request`, { skip: languages[name].skip }, async () => {
    using program = startProgram(command(), loginOf(fleet));
    assert.equal(await program.exitCode, 1);
    assert.match(program.log, /resource_exhausted/i);
    assert.doesNotMatch(program.log, /retrying/);
  });
}

describe('after its connection has gone silent, a program reconnects', { concurrency: true }, () => {
  for (const [name, { skip, worker: command }] of Object.entries(languages)) {
    test(name, { skip }, async () => {
      await using own = await startFleet({ ...options, secure: true });
      await own.client.admin.queues.create('emails', { leaseMs: 3_000 });
      const emails = own.client.queue('emails');
      using balancer = await startBalancer([Number(new URL(own.url).port)]);
      const login = loginOf({ url: `https://127.0.0.1:${balancer.port}`, security: own.security });
      using worker = startProgram(command(), login);
      await emails.add('1');
      await own.waitForIdleQueue('emails');
      balancer.forget();
      for (const value of ['2', '3']) {
        await emails.add(value);
        await worker.until(`job ${value}`, () => worker.lines.includes(`sent to ${value}`));
      }
    });
  }
});

test("the guide's Python program needs only one proto file, and leaves its group", needsPython, async () => {
  await using open = await startFleet(options);
  const source = /```python\n(.*?)```/s
    .exec(readPage('docs/using/other-languages.md'))[1]
    .replace('127.0.0.1:7600', new URL(open.url).host);
  using program = startProgram(python('-u', '-c', source), { PYTHONPATH: join(root, 'proto/fleetmq/v1') });
  await program.until('its own message', () => program.lines.length > 0);
  await open.client.producer().send(topic, 'the bill');
  await program.until('the next message', () => program.lines.length > 1);
  assert.deepEqual(program.lines, ['two teas', 'the bill']);
  assert.equal(await program.stop('SIGINT'), 0, program.log);
  assert.deepEqual((await open.client.admin.groups.describe('waiters')).members, []);
});
