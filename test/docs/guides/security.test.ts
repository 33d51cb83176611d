/** Follows the security guide from nothing to a secured cluster with users, quotas, OIDC and an audit log. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { startOidcProvider } from '../../security/testing/oidc-provider.ts';
import { Guide } from '../testing/guide.ts';
import { ids, needsLinux, startMachines } from './testing/machines.ts';
import { serve } from './testing/terminal.ts';

describe('the security guide', needsLinux, () => {
  const stack = new AsyncDisposableStack();
  let guide: Guide;
  let machines: Awaited<ReturnType<typeof startMachines>>;
  before(async () => {
    guide = stack.use(new Guide('docs/operating/security.md'));
    machines = stack.use(await startMachines(guide));
  });
  after(() => stack.disposeAsync());

  test('a development cluster accepts a record after the login', async () => {
    const { ready, stop } = await serve(guide, 'fleetmq dev --secure --free-ports');
    await guide.run(`export FLEETMQ_URL=${new URL(ready.gateway.url).host}`);
    await guide.sh('fleetmq login');
    assert.equal(
      await guide.run('fleetmq consume greetings --from earliest --until end; unset FLEETMQ_URL'),
      'hello\n',
    );
    await stop();
  });

  test('three machines form a cluster in which each application has only its own permissions', async () => {
    await guide.sh('fleetmq certs ca');
    for (const id of ids) machines.copySecrets(id);
    for (const role of ['controller', 'broker', 'gateway']) {
      const file = guide.take(`${role}.yaml`);
      for (const id of ids) machines.configure(id, file);
    }
    await machines.startCluster(guide.take('systemctl enable'));
    await guide.sh('--context prod');
    await guide.sh('fleetmq user create shop');
    guide.shows(await guide.sh('one coffee'));
    const { topic } = JSON.parse(await guide.run('fleetmq topic describe orders -o json'));
    assert.equal(topic.partitions[0].replicas.length, 3);
    const asShop = 'fleetmq consume orders --from earliest -n 1 --user shop --password-file shop.password';
    await assert.rejects(guide.run(asShop), { code: 4 });
  });

  test('ACLs and quotas are set', async () => {
    guide.shows(await guide.sh('acl check'));
    guide.shows(await guide.sh('--partition'));
    await guide.sh('quota set');
    const quotas = await guide.run('fleetmq quota list');
    assert.match(quotas, /default.* 10 MiB\/s +50 MiB\/s/);
    assert.match(quotas, /shop +importer +1\.0 MiB\/s/);
  });

  test("a member of a provider's group can consume", async () => {
    await using provider = await startOidcProvider();
    // This provider has a private CA, and its audiences must be URIs.
    guide.replace['https://login.example.com'] = `${provider.issuer}, ca: ${provider.caFile}`;
    guide.replace['audience: fleetmq'] = 'audience: urn:fleetmq';
    const settings = guide.take('oidc').replace('security:\n', '');
    await guide.sh('Group:analysts');
    for (const id of ids) {
      for (const role of ['broker', 'gateway']) machines.edit(id, role, (file) => file + settings);
      await machines.systemctl(id, 'restart fleetmq@broker fleetmq@gateway');
      for (const role of ['broker', 'gateway']) await machines.service(id, `fleetmq@${role}`).ready();
      await guide.run('fleetmq cluster health --nodes --exit-when-healthy');
    }
    await guide.run(`echo ${await provider.token('urn:fleetmq')} > token`);
    const consume = 'fleetmq consume orders --from earliest -n 1 --token-file token --group';
    assert.equal(await guide.run(`${consume} analysts-1`), 'one coffee\n');
    await assert.rejects(guide.run(`${consume} billing`), { code: 4 });
  });

  test('the audit log has denials and changes, and no log has a password', async () => {
    const audit = (await guide.sh('journalctl')).trim().split('\n');
    assert.ok(audit.every((line) => JSON.parse(line).audit));
    assert.ok(audit.some((line) => line.includes('User:shop') && line.includes('denied')));
    assert.ok(audit.some((line) => line.includes('User:admin') && line.includes('CreateAcls')));
    const passwords = (await guide.run('cat admin.password shop.password')).trim().split('\n');
    for (const password of passwords) assert.ok(!machines.logs().includes(password));
  });

  test("the first administrator's rules are those of admin", async () => {
    await guide.sh('fleetmq user create operator');
    guide.end();
    const rulesOf = async (user) => {
      const list = await guide.run(`fleetmq acl list ${user} --user operator --password-file operator.password`);
      return list.replaceAll(user, '').replaceAll(/ +/g, ' ');
    };
    assert.equal(await rulesOf('operator'), await rulesOf('admin'));
  });
});
