/** Every command ends near its time limit, however the cluster fails. The tests break one cluster further and further. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { createProgram, everyCommand, run } from '../../apps/cli/src/program.ts';
import { commandsFor, testTerminal } from '../../apps/cli/src/testing/terminal.ts';
import { needsLoopbackNetwork } from './testing/network.ts';
import { ThreeServers } from './testing/three.ts';
import { timedCommands, untimedCommands } from './testing/timed-commands.ts';

/**
 * This is above the timeouts below, but below the default that a command would otherwise use. It is counted in ticks of the event
 * loop that the commands share, which a busy machine delays as much as it does them.
 */
const overdueMs = 25_000;
const tickMs = 20;
/** A stream counts as unavailable only after this long a silence. */
const silenceMs = 16_000;

test('every command that takes --timeout has a row', () => {
  const nameOf = ({ parent }, name) => (parent.parent ? `${parent.name()} ${name}` : name);
  const commands = everyCommand(createProgram(testTerminal()))
    .filter(({ options }) => options.some(({ long }) => long === '--timeout'))
    .map((command) => nameOf(command, command.name()));
  assert.deepEqual(Object.keys({ ...timedCommands, ...untimedCommands }).sort(), commands.sort());
});

describe('a failing cluster', needsLoopbackNetwork, () => {
  const three = new ThreeServers('open');
  const { machines } = three;
  const file = join(machines.directory, 'object.json');
  let pid: number;
  before(async () => {
    writeFileSync(file, '{"type":"object"}\n');
    ({ pid } = await three.found([`--backup.url=file://${machines.directory}/store`]));
    await three.client.admin.queues.create('mail', { partitions: 1 });
    await three.grow(2, 3);
    await three.client.admin.topics.create('pair', { partitions: 1, replicationFactor: 2 });
    await three.client.admin.topics.create('solo', { partitions: 1, replicationFactor: 1 });
    const { succeed } = commandsFor(`${machines.addressOf(1)}:7600`);
    await succeed(['partition', 'move', 'pair', '--to', '1,3']);
    await succeed(['partition', 'move', 'solo', '--to', '3']);
    await three.client.close();
  });
  after(() => three[Symbol.asyncDispose]());

  async function fleetmq(line: string, timeout: string) {
    const env = { XDG_CONFIG_HOME: machines.directory };
    const terminal = testTerminal({ url: `${machines.addressOf(1)}:7600`, stdin: 'a record\n', env });
    const args = line.trim().replace('FILE', file).replace('ADDRESS', machines.addressOf(1)).split(' ');
    let ticksLeft = (overdueMs + (/^(query|events)/.test(line) ? silenceMs : 0)) / tickMs;
    const overdue = setInterval(() => --ticksLeft === 0 && terminal.interrupt(), tickMs);
    const code = await run(terminal, [...args, '--timeout', timeout]);
    clearInterval(overdue);
    return { line, code, out: terminal.out(), err: terminal.err(), isOverdue: terminal.interrupted.aborted };
  }

  async function runAll(timeout: string) {
    const lines = Object.entries(timedCommands).map((row) => row.join(' '));
    const outcomes = await Promise.all(lines.map((line) => fleetmq(line, timeout)));
    assert.deepEqual(
      outcomes.filter(({ isOverdue, code }) => isOverdue || code === 2),
      [],
    );
    return outcomes;
  }

  test('health --exit-when-healthy outlives its --timeout, says so once, and then succeeds', async (t) => {
    await machines.stop(3, 'SIGKILL');
    await waitFor('the failover', async () => /server 3 is down/.test((await fleetmq('cluster servers', '2s')).out));
    const terminal = testTerminal({ url: `${machines.addressOf(1)}:7600` });
    t.after(terminal.interrupt);
    const code = run(terminal, ['cluster', 'health', '--nodes', '--exit-when-healthy', '--timeout', '3s']);
    await waitFor('the notice', () => terminal.err() !== '');
    await three.restart(3);
    assert.equal(await code, 0, terminal.err());
    assert.match(terminal.err(), /^still waiting: --timeout limits only each request; use --max-wait .*\n$/);
    assert.match(terminal.out(), /^healthy/m);
  });

  test('with one server dead, the waits that cannot finish end', async () => {
    await machines.stop(3, 'SIGKILL');
    await waitFor('the failover', async () => /server 3 is down/.test((await fleetmq('cluster servers', '2s')).out));
    const waits = {
      'cluster servers --wait --stall-timeout 3s': /no progress for 3 ?s: .*server 3 is down/,
      'cluster servers --wait --max-wait 2s': /timed out after 2 ?s: .*server 3 is down/,
      'cluster health --exit-when-healthy --max-wait 5s': /^error TIMEOUT: timed out after 5 ?s: .*not healthy/,
      'broker drain 1 --stall-timeout 3s': /no progress for 3 ?s: .*still leads/,
    };
    for (const { line, code, err } of await Promise.all(Object.keys(waits).map((line) => fleetmq(line, '3s')))) {
      assert.match(err, waits[line]);
      assert.equal(code, 3);
    }
  });

  test('every wait for a stalled reassignment ends', async () => {
    const { code, err } = await fleetmq('partition move solo --to 2 --stall-timeout 2s', '2s');
    assert.equal(code, 3, err);
    const [, id] = /no progress for 2 ?s: .*partition attach (\w+)/s.exec(err) ?? assert.fail(err);
    assert.match((await fleetmq(`partition attach ${id} --stall-timeout 2s`, '2s')).err, /no progress for 2 ?s/);
    const rebalance = await fleetmq('cluster rebalance --yes --stall-timeout 3s', '2s');
    assert.match(rebalance.err, /no closer to moving solo-0 for 3 ?s/);
  });

  test('without a quorum, every command ends, and those that need one name the recovery', async () => {
    await machines.stop(2, 'SIGKILL');
    await waitFor('the lost quorum', async () => /recover/.test((await fleetmq('cluster servers', '5s')).err));
    const outcomes = await runAll('3s');
    const needingLeader = /^(cluster (servers|invite|health|rebalance)|topic create|broker drain|controller status)/;
    for (const { line, err } of outcomes.filter(({ line }) => needingLeader.test(line)))
      assert.match(err, /--quorum\.recover=true.*most-controllers-are-lost/, line);
  });

  test('with a frozen server, every command ends', async () => {
    process.kill(pid, 'SIGSTOP');
    assert.deepEqual(
      (await runAll('1s')).filter(({ code }) => code === 0),
      [],
    );
    for (const wait of ['cluster health --exit-when-healthy', 'cluster servers --wait']) {
      const { code, err, isOverdue } = await fleetmq(`${wait} --max-wait 1s`, '2m');
      assert.deepEqual({ code, isOverdue }, { code: 3, isOverdue: false }, err);
    }
  });
});
