/** Follows the runbooks for a cluster of servers, which run under their units, as an operator with sudo. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { after, before, describe, test } from 'node:test';
import { bootHosts, type Host, needsHosts } from './testing/host.ts';
import { PageCommands } from './testing/page-commands.ts';

const [faketime] = globSync('/usr/lib/*/faketime/libfaketime.so.1');
const needs = { skip: needsHosts.skip || (faketime === undefined && 'needs faketime') };
const configFile = '/etc/fleetmq/server.yaml';

describe('the runbooks for servers', needs, () => {
  const stack = new AsyncDisposableStack();
  const runbooks = new PageCommands('docs/operating/runbooks.md');
  const commands = new PageCommands('docs/operating/servers.md');
  let first: Host;
  let second: Host;
  let third: Host;
  before(async () => {
    [first, second, third] = await bootHosts(stack);
  });
  after(() => stack.disposeAsync());

  async function start(host: Host, setting: string) {
    const config = `data: { folder: /var/lib/fleetmq/server }\ncluster: { address: 10.0.0.${host.id} }\n`;
    await host.write(configFile, `${config}${setting}\n`);
    await host.run('sudo systemctl restart fleetmq');
  }

  async function invite(host: Host) {
    await host.run('umask 077; cat > invitation', await first.run('fleetmq cluster invite'));
    await host.run(runbooks.take('COPY FILE', { COPY: 'invitation', FILE: '/etc/fleetmq/invitation' }));
  }

  const untilSafe = async () =>
    assert.match(
      await first.run('fleetmq cluster servers --wait --timeout 2m --max-wait 2m'),
      /can lose any one server/,
    );

  test('the unit gives up on an invalid setting', async () => {
    await start(first, 'securty: { mode: secured }');
    await first.logs('fleetmq', /securty.*exited with status 2\ninactive/s);
  });

  test('the unit retries until a missing file is there', async () => {
    await start(first, 'security: { mode: secured }');
    await first.started('fleetmq');
    await first.run(runbooks.take('fleetmq login'));
    await first.run('fleetmq topic create orders -p 1; echo coffee | fleetmq produce orders');
    for (const host of [second, third]) {
      await start(host, 'join-file: /etc/fleetmq/invitation');
      await host.logs('fleetmq', /ENOENT.*exited with status 75/s);
      await invite(host);
      await host.started('fleetmq');
    }
    await untilSafe();
  });

  test('the unit retries until a clock that is ahead is corrected', async () => {
    const dropIn = '/etc/systemd/system/fleetmq.service.d/clock.conf';
    await third.write(dropIn, `Environment=LD_PRELOAD=${faketime} FAKETIME=+2d FAKETIME_DONT_FAKE_MONOTONIC=1\n`);
    await third.run('sudo systemctl restart fleetmq');
    await third.logs('fleetmq', /over an hour ahead.*exited with status 75/s);
    await third.run(`sudo rm ${dropIn}`);
    await third.logs('fleetmq', /"ready":true(?!.*exited with status)/s);
    await first.run('fleetmq cluster health --nodes --exit-when-healthy --timeout 2m --max-wait 2m');
    await untilSafe();
  });

  test('with two servers lost, the command names the recovery', async () => {
    for (const host of [second, third]) await host.run('sudo systemctl crash fleetmq');
    await first.logs('fleetmq', /NO_CONTROLLER_LEADER/);
    await assert.rejects(first.run(commands.take('fleetmq cluster servers')), { code: 3, stderr: /--quorum\.recover/ });
  });

  test('the survivor starts after its recovery, also if the operator leaves out the user', async () => {
    const recover = commands.take('--quorum.recover');
    for (const command of [recover.replace('-u fleetmq ', ''), recover]) {
      await first.run(`sudo systemctl stop fleetmq; ${command}`);
      assert.equal(await first.foreignFiles(), '');
      await first.run('sudo systemctl start fleetmq');
      await first.started('fleetmq');
    }
    await first.run('echo tea | fleetmq produce orders');
    assert.equal(await first.run('fleetmq consume orders --from earliest --until end'), 'coffee\ntea\n');
  });

  test('the service starts after root has run the server by hand', async () => {
    await first.run(`sudo systemctl stop fleetmq
      exec 3< <(exec sudo fleetmq server --config ${configFile})
      read -r <&3
      fleetmq topic create by-root -p 1
      sudo kill "$(grep -oP '"pid":\\K\\d+' <<< "$REPLY")"
      wait $!
      sudo systemctl start fleetmq`);
    await first.started('fleetmq');
    assert.match(await first.run('fleetmq topic list'), /by-root/);
  });

  test('the lost servers join again with empty directories', async () => {
    for (const host of [second, third]) {
      await host.run(runbooks.take('-delete', { DIRECTORY: '/var/lib/fleetmq/server' }));
      await invite(host);
      await host.run('sudo systemctl start fleetmq');
      await host.started('fleetmq');
    }
    await untilSafe();
  });
});
