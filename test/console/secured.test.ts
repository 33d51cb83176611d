/** The console on a secured cluster: logins, the Access screen, and what the ACLs let each user see. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { startOidcProvider } from '../security/testing/oidc-provider.ts';
import { ConsoleTab, columns } from './testing/console-tab.ts';

const audience = 'urn:fleetmq';

describe('the console of a secured cluster', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  let fleet: Fleet;
  let tab: ConsoleTab;
  const connectWith = (token) => connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth: { token } });
  const logIn = async (user, password) => {
    await tab.fill({ 'User name': user, Password: password });
    await tab.click('Log in');
  };

  before(async () => {
    const provider = stack.use(await startOidcProvider());
    const oidc = {
      'security.oidc.issuer': provider.issuer,
      'security.oidc.audience': audience,
      'security.oidc.ca': provider.caFile,
      'security.oidc.client-id': 'browser',
    };
    const settings = { gateway: oidc, broker: oidc };
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1, secure: true, settings }));
    provider.allowBrowserLogin(`${fleet.url}/`, audience);
    tab = await ConsoleTab.open(stack.use(await launchChromium()), fleet.url, { ignoreHTTPSErrors: true });
  });
  after(() => stack.disposeAsync());

  test('a link leads to its screen after the login, which survives a reload', async () => {
    await tab.go('topics');
    await logIn('nobody', 'wrong');
    await tab.sees('cannot log in as "nobody"');
    await tab.audit();
    await logIn(fleet.security.user, fleet.security.password);
    await tab.sees('No topics yet');
    await tab.sees('fleetmq produce greetings');
    for (const topic of ['orders', 'salaries']) await fleet.client.admin.topics.create(topic);
    await fleet.client.producer().send('orders', 'one coffee');
    await tab.go('topics/orders');
    await tab.sees('one coffee');
    await tab.page.reload();
    await tab.sees('one coffee');
    const stored = await tab.page.evaluate(() => JSON.stringify([sessionStorage, localStorage, document.cookie]));
    assert.ok(!stored.includes(fleet.security.password));
  });

  test('an administrator adds a user, and never replaces one by accident', async () => {
    await tab.click('Access', 'link');
    await tab.click('Add user');
    await tab.fill({ Name: fleet.security.user, Password: 'a secret', 'Repeat the password': 'a secret' });
    await tab.submit('Save', 'already exists');
    await tab.fill({ Name: 'alice' });
    await tab.click('Save');
    await tab.seesRows('Users', columns(0), [fleet.security.user, 'alice']);
    await tab.audit();
  });

  test('the last administrator is not deleted by accident, and a new user shows what it inherits', async () => {
    const { admin } = fleet.client;
    await tab.click(`Delete ${fleet.security.user}`);
    await tab.submit('Delete user', /removes the last administrator/);
    await tab.sees('Leave the cluster without an administrator');
    await tab.click('Cancel');

    const rule = { principal: 'User:heir', operation: 'READ', resourceType: 'topic', resourceName: 'salaries' };
    await admin.acls.create(rule);
    await tab.click('Add user');
    await tab.fill({ Name: 'heir', Password: 'a secret', 'Repeat the password': 'a secret' });
    await tab.submit('Save', 'allow User:heir to READ topic salaries');
    await tab.click('Done');
    await Promise.all([admin.users.delete('heir'), admin.acls.delete(rule)]);
  });

  test('adds and deletes ACLs, and explains a decision', async () => {
    await tab.click('alice', 'link');
    for (const name of ['ord*', 'salaries']) {
      await tab.click('Add ACL');
      await tab.fill({ Principal: 'User:alice', 'Resource name': name });
      await tab.submit('Add', `topic ${name}`);
    }
    await tab.audit();
    await tab.click('Delete the rule to allow User:alice to READ topic salaries');
    await tab.click('Delete ACL');
    await tab.seesRows('ACLs', columns(0, 1, 2, 3), ['User:alice Allow READ topic ord*']);

    await tab.click('Check', 'link');
    await tab.fill({ Principal: 'User:alice', 'Resource name': 'orders' });
    await tab.submit('Check', 'Allowed by the rule to allow User:alice to READ topic ord*.');
    await tab.fill({ Operation: ['WRITE'] });
    await tab.submit('Check', 'Denied, because no rule matches.');
  });

  test('the ACL forms have shortcuts for producers and consumers', async () => {
    await tab.go('access/acls?q=User:shop');
    await tab.click('Add ACL');
    await tab.fill({ Principal: 'User:shop', Operation: ['Consumer'], Topic: 'orders', Group: 'shop-*' });
    await tab.audit();
    await tab.submit('Add', 'Added 2 ACLs.');
    await tab.click('Add ACL');
    await tab.fill({ Principal: 'User:shop', Operation: ['Producer'], Topic: 'sales' });
    await tab.click('Add');
    await tab.seesRows('ACLs', columns(2, 3), ['READ topic orders', 'READ group shop-*', 'WRITE topic sales']);
    await tab.click('Check', 'link');
    await tab.fill({ Principal: 'User:shop', Operation: ['Consumer'], Topic: 'orders', Group: 'billing' });
    await tab.submit('Check', 'READ topic orders: Allowed');
    await tab.sees('READ group billing: Denied');
  });

  test('a rule can name partitions', async () => {
    await tab.go('access/acls?q=User:berlin');
    await tab.click('Add ACL');
    await tab.fill({ Principal: 'User:berlin', 'Resource name': 'orders', Partitions: '0-x' });
    await tab.submit('Add', 'Invalid partition "0-x"');
    await tab.fill({ Partitions: '7, 0-2' });
    await tab.submit('Add', 'topic orders partitions 0-2,7');
    await tab.click('Check', 'link');
    await tab.fill({ Principal: 'User:berlin', 'Resource name': 'orders', Partitions: '1' });
    await tab.submit('Check', 'Allowed by the rule to allow User:berlin to READ topic orders partitions 0-2,7.');
    await tab.fill({ Partitions: '3' });
    await tab.submit('Check', 'Denied, because no rule matches.');
  });

  test('creates a token with exactly the chosen scope', async () => {
    await tab.click('Tokens', 'link');
    await tab.sees('Create a scoped token');
    await tab.fill({ 'Resource name': 'orders' });
    await tab.submit('Create token', 'The token is valid until');
    await tab.audit();
    await using scoped = await connectWith(await tab.page.locator('pre').textContent());
    assert.deepEqual((await scoped.whoAmI()).scope, [
      { operation: 'READ', resourceType: 'topic', resourceName: 'orders', prefixed: false },
    ]);
  });

  test("tabs share a login, logging out revokes its token, and the next user's ACLs decide what they see and may do", async () => {
    const token = await tab.page.evaluate(() => sessionStorage.getItem('fleetmq.token'));
    const second = await tab.openAnother();
    await second.go('topics/orders');
    await second.sees('one coffee');
    const lasting = await second.page.evaluate(() => JSON.stringify([localStorage, document.cookie]));
    assert.ok(!lasting.includes(token));
    await tab.submit('Log out', 'User name');
    await second.sees('User name');
    await assert.rejects(connectWith(token), { code: 'UNAUTHENTICATED' });

    await logIn('alice', 'a secret');
    await second.sees(/^alice$/);
    await second.page.close();
    await tab.click('Overview', 'link');
    await tab.sees('The overview needs DESCRIBE on the cluster');
    await tab.click('Topics', 'link');
    await tab.seesRows('Topics', columns(0, 1), ['orders Topic']);
    assert.equal(await tab.whyDisabled('Create topic'), 'You need CREATE on a topic.');
    await fleet.client.admin.groups.reset('payroll', 0, { partitions: [{ topic: 'salaries', partition: 0 }] });
    await tab.click('Groups', 'link');
    await tab.sees('No consumer groups are visible to you');
    await tab.click('Transactions', 'link');
    await tab.sees('No transactions are visible to you');
    await tab.go('topics/salaries');
    await tab.sees('You do not have permission');
    await tab.audit();
    await tab.go('topics/orders?from=oldest');
    await tab.sees('one coffee');
  });

  test('actions that the user may not take are disabled, and their tooltips name the permission', async () => {
    const { acls, groups } = fleet.client.admin;
    const allow = (operation, resourceType, resourceName, prefixed = false) =>
      acls.create({ principal: 'User:alice', operation, resourceType, resourceName, prefixed });
    await allow('DESCRIBE', 'cluster');
    await allow('DESCRIBE', 'group', 'payroll');
    await allow('CREATE', 'topic', 'alice-', true);
    for (const [route, button, permission] of [
      ['topics/orders', 'Produce', 'WRITE on topic orders'],
      ['topics/orders', 'Import', 'WRITE on topic orders'],
      ['topics/orders/partitions', 'Add partitions', 'ALTER on topic orders'],
      ['topics/orders/settings', 'Edit retention.ms', 'ALTER on topic orders'],
      ['topics/orders/settings', 'Delete topic', 'DELETE on topic orders'],
      ['groups/payroll', 'Delete', 'DELETE on group payroll'],
      ['groups/payroll', 'Reset offsets', 'READ on group payroll'],
      ['access/users', 'Add user', 'ALTER on a user'],
      ['access/users', 'Delete alice', 'DELETE on user alice'],
      ['access/acls', 'Add ACL', 'ALTER on the cluster'],
      ['access/tokens', 'Create token', 'CREATE on token alice'],
    ]) {
      await tab.go(route);
      assert.equal(await tab.whyDisabled(button), `You need ${permission}.`);
    }
    await tab.go('topics');
    await tab.click('Create topic');
    await tab.fill({ Name: 'alice-notes' });
    await tab.submit('Create', 'Created topic alice-notes.');

    // A group's subscription and a topic's groups reveal no hidden topic, and no member's identity.
    await using consumer = fleet.client.consumer({ group: 'payroll', topics: ['orders', 'salaries'] });
    await using byPattern = fleet.client.consumer({ group: 'payroll', topics: /^ord/i });
    for (const member of [consumer, byPattern]) void member.run({ eachRecord: () => undefined });
    await tab.go('groups/payroll');
    await tab.seesRows('Members', (rows) => columns(5)(rows).sort(), ['/^ord/i', 'orders']);
    await using alice = await connectWith(await tab.page.evaluate(() => sessionStorage.getItem('fleetmq.token')));
    assert.deepEqual(await alice.admin.groups.list({ topic: 'salaries' }), []);
    assert.equal((await groups.list({ topic: 'salaries' })).length, 1);
    await tab.go('topics/orders?from=oldest');
    await tab.audit();
  });

  test('a revoked session returns to the login, and single sign-on continues on the same screen', async () => {
    await fleet.client.admin.users.delete('alice');
    await tab.sees('Your session has ended');
    await fleet.client.admin.acls.create({
      principal: 'Group:analysts',
      operation: 'READ',
      resourceType: 'topic',
      resourceName: 'orders',
    });
    await tab.submit('Log in with single sign-on', 'one coffee');
    await tab.sees(/^ada$/);
    assert.equal(tab.page.url(), `${fleet.url}/#/topics/orders?from=oldest`);
    await tab.audit();
  });

  test('a logout reaches a tab that was not loaded, although its OIDC token cannot be revoked', async () => {
    const second = await tab.openAnother();
    await second.go('topics/orders');
    await second.sees('one coffee');
    await second.page.goto('about:blank');
    await tab.submit('Log out', 'User name');
    await second.go('topics/orders');
    await second.sees('User name');
    await second.page.close();
  });

  test("a user's link shows only their own rules, in full", async () => {
    const rule = { operation: 'IDEMPOTENT_WRITE', resourceType: 'cluster', allow: true, host: '*' };
    await fleet.client.admin.users.set('ann', 'a secret');
    await fleet.client.admin.acls.create(['User:ann', 'User:anna'].map((principal) => ({ ...rule, principal })));
    await tab.go('access');
    await logIn(fleet.security.user, fleet.security.password);
    await tab.click('ann', 'link');
    await tab.seesRows('ACLs', columns(0), ['User:ann']);
    assert.deepEqual(await tab.clippedCells('ACLs'), []);
    await tab.audit();
  });

  test('a logout while the gateway is unreachable forgets the token', async () => {
    await tab.page.route('**/*Service/*', (route) => route.abort());
    await tab.click('Log out');
    assert.equal(await tab.page.evaluate(() => sessionStorage.getItem('fleetmq.token')), null);
    await tab.sees('The console keeps trying.');
    await tab.page.unrouteAll();
    await tab.sees('You are logged out in this browser.');
    await tab.page.reload();
    await tab.sees('User name');
  });

  test('a code from a login that this tab did not start is refused', async () => {
    await tab.page.goto(`${fleet.url}/?code=stray&state=stray`);
    await tab.sees('the login was not started in this tab');
  });
});
