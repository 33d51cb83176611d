/** The Python and Go examples share a backlog in one group, behind two gateways of a secured cluster. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { startBalancer } from '../conformance/balancer.ts';
import { group, languages, loginOf, longWait, startProgram, topic } from './testing/programs.ts';
import { startSecondGateway } from './testing/second-gateway.ts';

const { Python, Go } = languages;
const size = { controllers: 1, brokers: 3 };
const valueBytes = 200;
const records = Array.from({ length: 100_000 }, (_, n) => ({
  topic,
  key: `${n}`,
  value: `${n}`.padEnd(valueBytes, '.'),
}));
const slowMsPerRecord = 4;

/**
 * The members of one pass over the backlog. Except during `advanceTo`, their output is read slowly, which blocks their
 * handlers. The backlog therefore outlasts the events of a test, and those find members with uncommitted messages.
 */
class Members {
  #programs = [];
  #target = 0;

  get lines() {
    return this.#programs.flatMap(({ lines }) => lines);
  }

  get #count() {
    return this.#programs.reduce((sum, { lines }) => sum + lines.length, 0);
  }

  async join(language, login) {
    const program = startProgram(language.command(), login);
    this.#programs.push(program);
    const { stdout } = program.child;
    stdout.on('data', ({ length }) => {
      if (this.#count < this.#target) return;
      stdout.pause();
      setTimeout(() => stdout.resume(), (length / valueBytes) * slowMsPerRecord);
    });
    await program.until('a first message', () => program.lines.length > 0);
    return program;
  }

  async advanceTo(count) {
    this.#target = count;
    await this.#until(`${count} messages`, () => this.#count >= count);
  }

  /** Waits until every record has been handled, and stops the remaining members. */
  async finish() {
    assert.ok(this.#count < records.length, 'the backlog ended before the last event');
    this.#target = Number.POSITIVE_INFINITY;
    const isComplete = () => this.#count >= records.length && new Set(this.lines).size >= records.length;
    await this.#until('the whole backlog', isComplete);
    await Promise.all(this.#programs.filter(({ child }) => !child.killed).map(leave));
    const handled = new Set(this.lines);
    assert.equal(
      records.find(({ key, value }) => !handled.has(`${key}: ${value}`)),
      undefined,
    );
  }

  #until(what, probe) {
    const logs = () => this.#programs.map(({ log }) => log).join('\n');
    return waitFor(() => `${what}, after ${new Set(this.lines).size}:\n${logs()}`, probe, longWait);
  }

  [Symbol.dispose]() {
    for (const program of this.#programs) program[Symbol.dispose]();
  }
}

async function leave(program) {
  assert.equal(await program.stop(), 0, program.log);
}

describe('a backlog of 100,000 records', { skip: Python.skip || Go.skip }, () => {
  const stack = new AsyncDisposableStack();
  let [fleet, secondGateway, viaFirst, viaSecond] = [];
  after(() => stack.disposeAsync());

  before(async () => {
    const flags = { broker: ['--groups.partitions=1'] };
    fleet = stack.use(await startTestFleet({ ...size, flags, secure: true, inMemory: true }));
    secondGateway = await startSecondGateway(fleet.processes, size, stack);
    const ports = [secondGateway.listeners.client.port, fleet.processes.ports.gateway.client];
    const balancer = stack.use(await startBalancer(ports));
    viaFirst = loginOf(fleet);
    viaSecond = { ...viaFirst, FLEETMQ_URL: `https://127.0.0.1:${balancer.port}` };
    await fleet.client.admin.topics.create(topic, { partitions: 12, replicationFactor: 3 });
    await using producer = fleet.client.producer();
    for (let from = 0; from < records.length; from += 10_000) await producer.send(records.slice(from, from + 10_000));
  });

  test('members that join and leave repeat nothing', async () => {
    using members = new Members();
    const [python, go] = await Promise.all([members.join(Python, viaFirst), members.join(Go, viaSecond)]);
    await members.advanceTo(10_000);
    await members.join(Python, viaSecond);
    await leave(go);
    await members.advanceTo(20_000);
    await Promise.all([members.join(Go, viaFirst), leave(python)]);
    await members.finish();
    assert.equal(members.lines.length, records.length);
  });

  test('nothing is lost when members, a gateway and the coordinator are killed', async () => {
    const { admin } = fleet.client;
    await admin.groups.reset(group, 'earliest');
    using members = new Members();
    const joinBoth = (login) => Promise.all([Python, Go].map((language) => members.join(language, login)));
    const [victims, survivors] = await Promise.all([viaFirst, viaSecond].map(joinBoth));
    await members.advanceTo(10_000);
    await Promise.all(victims.map((victim) => victim.stop('SIGKILL')));
    secondGateway.signal('SIGKILL');
    await members.advanceTo(20_000);
    await fleet.processes.kill('broker', (await admin.topics.describe('__groups')).topic.partitions[0].leaderId);
    await members.finish();
    // Only a killed member's last response, or that of a survivor that had to rejoin, may be repeated.
    const rejoins = survivors.flatMap(({ log }) => log.match(/has joined again/g) ?? []);
    const repeats = members.lines.length - records.length;
    assert.ok(repeats <= 100 * (victims.length + rejoins.length), `${repeats} messages were repeated`);
  });
});
