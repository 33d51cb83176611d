/** Follows the runbooks through the life of one secured installation, with the commands and settings that the pages give. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { type Client, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { valuesOf } from '../../backup/cluster.ts';
import { network } from '../../servers/testing/network.ts';
import { blocksToRun, Guide } from '../testing/guide.ts';
import { readPage } from '../testing/markdown.ts';
import { ids, needsLinux, startMachines } from './testing/machines.ts';
import { runConfirming } from './testing/terminal.ts';

const page = 'docs/operating/runbooks.md';

describe('the runbooks', needsLinux, () => {
  const stack = new AsyncDisposableStack();
  let guide: Guide;
  let machines: Awaited<ReturnType<typeof startMachines>>;
  let client: Client;
  // These are taken in the page's order, and run when the installation is ready for them.
  let health: string;
  let rebalance: string;
  let recover: string;
  before(async () => {
    guide = stack.use(new Guide(page, { replace: { TOPIC: 'events' } }));
    machines = stack.use(await startMachines(guide));
    health = guide.take('cluster health');
    rebalance = guide.take('cluster rebalance');
  });
  after(() => stack.disposeAsync());

  const adapt = (text: string) =>
    Object.entries(guide.replace).reduce((all, [from, to]) => all.replaceAll(from, to), text);
  const run = (script: string) => guide.run(adapt(script));
  const login = (url, passwordFile) =>
    run(`fleetmq login --context test --url ${url} --tls-ca ca.crt --user admin --password-file ${passwordFile}`);
  const resets = () => machines.logs().split('administrator reset').length - 1;

  /** The settings in the prose of a section. */
  function settingsOf(title: string) {
    const [text] = readPage(page).split(`\n## ${title}\n`)[1].split('\n## ');
    return [...text.matchAll(/`(\w+: \{.*?\})`/g)].map(([, setting]) => adapt(setting));
  }

  async function restart(id: number, unit: string) {
    await machines.systemctl(id, `restart ${unit}`);
    return await machines.service(id, unit).ready();
  }

  const security = '/var/lib/fleetmq/server/security';
  const gateway = `https://${network}1:7600`;
  const next = 'fleetmq consume orders --group billing --from earliest -n 1';

  test('reset the password of a single node', async () => {
    const config = 'groups: { partitions: 2 }\ndata: { folder: /var/lib/fleetmq/server }\nsecurity:\n  mode: secured\n';
    machines.configure(1, adapt(`# /etc/fleetmq/server.yaml\n${config}`));
    await run(`systemctl enable --now fleetmq; cp ${security}/ca.crt ${security}/admin.password .`);
    await login((await machines.service(1, 'fleetmq').ready()).url, 'admin.password');
    await run(`fleetmq topic create orders -p 1; printf 'coffee\\ntea\\njuice\\n' | fleetmq produce orders`);
    assert.equal(await run(next), 'coffee\n');
    assert.match(await guide.run(health), /^healthy/);

    await run(`rm ${security}/admin.password`);
    machines.edit(1, 'server', (text) => `${text}  ${settingsOf("The administrator's password is lost")[0]}\n`);
    const { url } = await restart(1, 'fleetmq');
    await waitFor('the reset', () => resets() > 0);
    await assert.rejects(login(url, 'admin.password'), { code: 4 });
    await run(`cp ${security}/admin.password .`);
    await login(url, 'admin.password');
  });

  test('grow it into a cluster', async () => {
    await run('systemctl disable --now fleetmq');
    await guide.run(`${guide.take('mv server/')}cd`);
    await guide.sh('fleetmq certs node');
    const quorums = settingsOf('Grow a single node into a cluster');
    const files = blocksToRun('docs/operating/security.md').filter(({ text }) => text.startsWith('# /etc/fleetmq/'));
    for (const id of ids) {
      machines.copySecrets(id);
      for (const { text } of files) {
        const edited = adapt(text).replace(/^quorum: .*/m, quorums[id === 1 ? 0 : 1]);
        machines.configure(id, edited.replace(/^ +bootstrap: .*\n/m, ''));
      }
      machines.edit(id, 'broker', (config) => `${config}transactions: { partitions: 1 }\n`);
    }
    await machines.startCluster('systemctl enable --now fleetmq@controller fleetmq@broker fleetmq@gateway');
    await login(gateway, 'admin.password');
    await guide.sh('fleetmq controller add');
    assert.equal((await run('fleetmq controller status')).match(/^ *\d .*\b(leader|follower)\b/gm).length, 3);
    await guide.sh('fleetmq partition move');
    const peers = `quorum: { peers: [${ids.map((id) => `${id}@${network}${id}:7621`)}]`;
    for (const id of ids) machines.edit(id, 'controller', (config) => config.replace(/^quorum: .*\]/m, peers));

    const read = (name) => readFileSync(join(guide.directory, name), 'utf8');
    const auth = { username: 'admin', password: read('admin.password').trim() };
    client = await connect({ url: gateway, tls: { ca: read('ca.crt') }, auth });
    stack.defer(() => client.close({ timeoutMs: 0 }));
    for (const name of ['orders', '__groups']) {
      const { topic } = await client.admin.describeTopic(name);
      for (const { inSyncReplicas } of topic.partitions) assert.deepEqual(inSyncReplicas.toSorted(), ids);
    }
  });

  test('rebalance the cluster', async () => {
    await run('fleetmq topic create events -p 3 -r 1; fleetmq partition move events --to 1');
    await runConfirming(guide, rebalance);
    const { topic } = await client.admin.describeTopic('events');
    assert.deepEqual(topic.partitions.flatMap(({ replicas }) => replicas).toSorted(), ids);
  });

  test('look for corrupt batches, and free disk space', async () => {
    // test/storage/corrupt-batch.test.ts has the repairs.
    assert.match(await guide.run(`{ ${guide.take('partition repair')} } 2>&1`), /no corrupt/);

    const [deleteTopic, deleteRecords, lowerRetention] = guide.take('topic delete-records').split('\n');
    const lowerLocalRetention = guide.take('local.retention.ms');
    await client.producer().send('events', 'old');
    await runConfirming(guide, deleteRecords);
    assert.deepEqual(await valuesOf(client, 'events'), []);
    await client.admin.alterTopicConfig('events', { set: { 'remote.storage.enable': 'true' } });
    await runConfirming(guide, lowerLocalRetention + lowerRetention);
    const { config } = (await client.admin.describeTopic('events')).topic;
    assert.deepEqual([config['retention.ms'], config['local.retention.ms']], ['3600000', '60000']);
    await runConfirming(guide, deleteTopic);
    await waitFor('the deletion', async () => !(await client.admin.listTopics()).some(({ name }) => name === 'events'));
  });

  test('abort a stuck transaction', async () => {
    recover = guide.take('--quorum.recover');
    guide.replace[' ID'] = ' stuck';
    await client.admin.createTopic('payments', { partitions: 1 });
    const [sent, released] = [Promise.withResolvers(), Promise.withResolvers()];
    const transaction = client.transactionalProducer({ transactionalId: 'stuck' }).transaction(async (tx) => {
      await tx.send('payments', 'held');
      sent.resolve();
      await released.promise;
    });
    await Promise.race([sent.promise, transaction]);
    await client.producer().send('payments', 'later');
    assert.match(await runConfirming(guide, guide.take('txn abort')), /stuck.*payments/s);
    guide.end();
    await waitFor('the later record', async () => String(await valuesOf(client, 'payments')) === 'later');
    released.resolve();
    await assert.rejects(transaction);
    await client.close();
  });

  test('the other machines have the records and the offsets of the single node', async () => {
    await machines.systemctl(1, 'disable --now fleetmq@broker');
    assert.equal(await run(next), 'tea\n');
  });

  test('reset the password and the ACLs of a cluster', async () => {
    await run('fleetmq acl revoke admin --operation all --cluster --yes');
    await assert.rejects(run('fleetmq user list'), { code: 4 });
    const earlier = resets();
    for (const id of ids) {
      writeFileSync(machines.pathOn(id, '/etc/fleetmq/secrets/admin.password'), 'a new password\n');
      const setting = settingsOf("The administrator's password is lost")[1].replace('root-1', `root-${id}`);
      machines.edit(id, 'controller', (config) => `${config}  ${setting}\n`);
      await restart(id, 'fleetmq@controller');
    }
    await waitFor('the reset', () => resets() > earlier);
    for (const id of ids) {
      machines.edit(id, 'controller', (config) => config.replace('reset: true, ', ''));
      await restart(id, 'fleetmq@controller');
    }
    await assert.rejects(login(gateway, 'admin.password'), { code: 4 });
    await login(gateway, '/etc/fleetmq/secrets/admin.password');
    assert.match(await run('fleetmq user list'), /^admin /m);
  });

  test('recover from the loss of most controllers', async () => {
    await Promise.all(ids.map((id) => machines.service(id, 'fleetmq@controller').stop('SIGKILL')));
    await guide.run(recover);
    await restart(1, 'fleetmq@controller');
    await run('fleetmq topic create later -r 2');
    assert.equal(await run(next), 'juice\n');
  });
});
