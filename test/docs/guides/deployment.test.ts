/** Follows the deployment guide from a single node to a cluster, and then restarts that as the upgrade guide says. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { network } from '../../servers/testing/network.ts';
import { Guide } from '../testing/guide.ts';
import { readPage, root } from '../testing/markdown.ts';
import { ids, needsLinux, startMachines } from './testing/machines.ts';
import { serve } from './testing/terminal.ts';

const lacksSystemd = spawnSync('systemd-analyze', ['--version']).status !== 0 && 'systemd is not installed';

describe('the deployment guide', { skip: needsLinux.skip || lacksSystemd }, () => {
  const stack = new AsyncDisposableStack();
  let guide: Guide;
  let machines: Awaited<ReturnType<typeof startMachines>>;
  before(async () => {
    guide = stack.use(new Guide('docs/operating/deployment.md'));
    machines = stack.use(await startMachines(guide));
  });
  after(() => stack.disposeAsync());

  test('the first server is healthy, and keeps its data where the page says', async () => {
    const [server, health] = guide.take('fleetmq server').split(/ *#.*\n/);
    const { ready, stop } = await serve(guide, `${server} --listen.client.port 0`);
    assert.match(await guide.run(`${health} --url ${ready.url}`), /^healthy/);
    assert.match(await guide.run('ls data/server'), /broker-1/);
    await stop();
  });

  test('the installation creates the user that the units name', async () => {
    // test/install/global.test.ts runs the block's other two lines.
    const [, options] = /^useradd (.*)/m.exec(guide.take('npm install --global'));
    await guide.run(`mkdir etc; touch etc/passwd etc/group; /usr/sbin/useradd --prefix "$PWD" ${options}`);
    const [user] = (await guide.run('cat etc/passwd')).split(':');
    for (const unit of ['fleetmq', 'fleetmq@']) {
      assert.ok(readPage(`deploy/systemd/${unit}.service`).includes(`\nUser=${user}\n`));
    }
  });

  test('a single node is secured, open to the network under its name, and accepts the certificates issued there', async () => {
    machines.configure(1, guide.take('server.yaml'));
    await guide.run('systemctl enable --now fleetmq');
    const { port } = new URL((await machines.service(1, 'fleetmq').ready()).url);
    await guide.run(guide.take('fleetmq login').replace(':7600', `:${port}`));
    assert.match(await guide.run('fleetmq whoami'), /User:admin/);

    await guide.run('fleetmq certs client shop --dir .');
    const read = (name) => readFileSync(machines.pathOn(1, `/var/lib/fleetmq/server/security/${name}`), 'utf8');
    const url = `https://${network}1:${port}`;
    const tls = { ca: read('ca.crt'), servername: 'mq.example.com' };
    await assert.rejects(connect({ url, tls }), { code: 'UNAUTHENTICATED' });
    await using client = await connect({
      url,
      tls: { ...tls, cert: read('client-shop.crt'), key: read('client-shop.key') },
    });
    assert.equal((await client.whoAmI()).principal, 'User:CN=shop');
    await guide.run('cd; systemctl disable --now fleetmq');
  });

  test('three machines form a cluster that gives a topic three replicas', async () => {
    // servers.test.ts runs this block.
    guide.take('cluster invite');
    for (const role of ['controller', 'broker', 'gateway']) {
      const file = guide.take(`${role}.yaml`);
      for (const id of ids) machines.configure(id, file);
    }
    const health = await machines.startCluster(guide.take('systemctl enable'));
    assert.match(health, /^healthy: 3 voting controllers.* 3 of 3 brokers/m);
    await guide.run('echo coffee | fleetmq produce orders --create');
  });

  test("the upgrade guide's restart ends when the broker is back in every ISR", async () => {
    await using upgrades = new Guide('docs/operating/upgrades.md');
    const broker = machines.service(1, 'fleetmq@broker');
    await guide.run(upgrades.take('systemctl restart'));
    upgrades.end();
    await using client = await connect({ url: `${network}2:7600` });
    const { topic } = await client.admin.topics.describe('orders');
    for (const { inSyncReplicas } of topic.partitions) assert.deepEqual(inSyncReplicas.toSorted(), ids);
    assert.equal((await broker.ended).code, 0);
  });

  test('systemd accepts the units with the additions for a backup', async () => {
    // proxy.test.ts runs these two.
    guide.take('proxy_pass');
    guide.take('grpc_pass');
    // The shop runs behind this.
    guide.take('/etc/traefik');
    const additions = guide.take('RequiresMountsFor');
    guide.end();
    await guide.run(`cp "${root}"/deploy/systemd/*.service .`);
    for (const unit of ['fleetmq.service', 'fleetmq@broker.service']) {
      mkdirSync(join(guide.directory, `${unit}.d`));
      writeFileSync(join(guide.directory, `${unit}.d/override.conf`), additions);
      // An unknown key is only a warning, so the output must not mention the unit.
      assert.doesNotMatch(await guide.run(`systemd-analyze verify ./${unit} 2>&1`), /fleetmq/);
      const loaded = await guide.run(`SYSTEMD_LOG_LEVEL=debug systemd-analyze verify ./${unit} 2>&1`);
      assert.match(loaded, /RequiresMountsFor: \/mnt\/backup/);
      assert.match(loaded, /EnvironmentFile: \S+\/backup\.env/);
    }
  });
});
