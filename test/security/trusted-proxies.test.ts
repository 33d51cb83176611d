/** A gateway that trusts a proxy on 127.0.0.1. The tests send what that proxy would. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, request } from 'node:https';
import { json } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startAccessCluster } from './testing/access-cluster.ts';

const cluster = await startAccessCluster({ gateway: { 'listen.client.trusted-proxies': '127.0.0.1,fd00::/8' } });
after(() => cluster[Symbol.asyncDispose]());
await cluster.createTopics('orders');
const { fleet } = cluster;
/** All clients share one connection, as they can behind a proxy. */
const agent = new Agent({ ca: fleet.security.ca, keepAlive: true, maxSockets: 1 });
after(() => agent.destroy());

async function pull({ name, password }, forwardedFor, body = {}) {
  const headers = { 'content-type': 'application/json', 'x-forwarded-for': forwardedFor };
  const options = { method: 'POST', agent, auth: `${name}:${password}`, headers };
  const sent = request(`${fleet.url}/fleetmq.v1.MessageService/Pull`, options);
  const [response] = await once(sent.end(JSON.stringify({ topic: 'orders', wait: '0s', ...body })), 'response');
  await json(response);
  return response.statusCode;
}

const auditedHosts = (name) => [
  ...new Set(cluster.audit({ principal: `User:${name}` }).flatMap(({ reason, host }) => (reason ? host : []))),
];

test('a guesser is throttled whatever it claims, and delays no other client of the proxy', async () => {
  const user = await cluster.user('shop', 'READ topic');
  let guesses = 0;
  await waitFor('the guesser is throttled', async () => {
    guesses++;
    const status = await pull({ ...user, password: `guess ${guesses}` }, [`198.51.100.${guesses % 256}`, '192.0.2.66']);
    assert.equal(await pull(user, '192.0.2.1'), 200);
    return status === 429;
  });
  assert.deepEqual(auditedHosts('shop'), ['192.0.2.66']);
  await waitFor('even the correct password is refused', async () => {
    await pull({ ...user, password: `guess ${++guesses}` }, '192.0.2.66');
    await pull(user, '192.0.2.1');
    return (await pull(user, '192.0.2.66')) === 429;
  });
});

test('a gRPC login has the forwarded address, except at a listener that trusts no proxy', async () => {
  await cluster.user('billing');
  for (const listener of ['gateway', 'broker']) {
    const { auth } = cluster.dial(listener, { headers: { 'x-forwarded-for': '[2001:db8::1]:4711' } });
    const login = auth.authenticate({ mechanism: 'PLAIN', authData: Buffer.from('\0billing\0wrong') });
    await assert.rejects(login, { code: 'UNAUTHENTICATED' });
  }
  assert.deepEqual(auditedHosts('billing'), ['2001:db8::1', '127.0.0.1']);
});

test('a group member has the forwarded address', async () => {
  const user = await cluster.user('reader', 'READ topic', 'READ group');
  assert.equal(await pull(user, '192.0.2.7', { group: 'readers', wait: '1s' }), 200);
  const { members } = await fleet.client.admin.groups.describe('readers');
  assert.equal(members[0].clientHost, '192.0.2.7');
});
