/** Work, CreateToken and RevokeTokens as JSON on a secured cluster. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { startAccessCluster } from '../security/testing/access-cluster.ts';
import { numbered } from './testing/calls.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
const { fleet, root } = cluster;
setDefaultCACertificates([fleet.security.ca]);
const { admin } = fleet.client;
const { name, password } = await cluster.user('app', 'READ topic', 'WRITE topic', 'CREATE token');
await cluster.createTopics('inbox', 'members', 'news');

function callerOf(authorization) {
  return async (method, body) => {
    const headers = { authorization, 'content-type': 'application/json' };
    const request = { method: 'POST', headers, body: JSON.stringify(body) };
    const response = await fetch(`${fleet.url}/fleetmq.v1.MessageService/${method}`, request);
    return { status: response.status, ...(await response.json()) };
  };
}

const backend = callerOf(`Basic ${btoa(`${name}:${password}`)}`);

async function browserOf(subject, grants) {
  const response = await backend('CreateToken', { subject, grants, lifetime: '60s' });
  assert.partialDeepStrictEqual(response, { status: 200, expiresIn: '60s' });
  return callerOf(`Bearer ${response.token}`);
}

test('a token allows only its grants, until its subject is revoked', async () => {
  await backend('Publish', { topic: 'members', messages: [{ key: 'ann/room', text: '{}' }] });
  const write = { operation: 'WRITE', topic: 'inbox' };
  const grants = [
    { ...write, key: 'ann' },
    { ...write, keyPrefix: 'ann/' },
    { ...write, keysFrom: 'members', keySeparator: ':' },
    { operation: 'READ', topic: 'news', allKeys: true },
  ];
  const ann = await browserOf('ann', grants);
  const publish = async (caller, key) => (await caller('Publish', { topic: 'inbox', messages: [{ key }] })).status;
  for (const key of ['ann', 'ann/1', 'room', 'room:1']) assert.equal(await publish(ann, key), 200, key);
  for (const key of ['anna', 'bob', 'rooms']) assert.equal(await publish(ann, key), 403, key);
  assert.equal((await ann('Pull', { topic: 'news', wait: '0s' })).status, 200);
  assert.equal((await ann('Pull', { topic: 'inbox', wait: '0s' })).status, 403);
  assert.equal((await ann('CreateToken', { subject: 'bob', grants })).status, 403);
  assert.equal((await ann('RevokeTokens', { subject: 'bob' })).status, 403);

  assert.deepEqual(await backend('RevokeTokens', { subject: 'ann' }), { status: 200 });
  assert.equal(await publish(ann, 'ann'), 401);
  assert.equal(await publish(await browserOf('ann', grants), 'ann'), 200);
});

test('an empty or ambiguous field is refused, and never widens a token', async () => {
  const grant = { operation: 'READ', topic: 'inbox', key: 'ann' };
  for (const [subject, change, reason] of [
    ['', {}, /invalid subject/],
    ['ann', { key: '' }, /grants\[0\] needs exactly one/],
    ['ann', { allKeys: true }, /grants\[0\] needs exactly one/],
    ['ann', { topic: '' }, /grants\[0\].topic/],
    ['ann', { topic: '*' }, /grants\[0\].topic/],
    ['ann', { operation: '' }, /operation/],
    ['ann', { key: '', allKeys: true, operation: 'ALL' }, /only the operations READ and WRITE/],
  ]) {
    const { status, message } = await backend('CreateToken', { subject, grants: [{ ...grant, ...change }] });
    assert.match(message, reason);
    assert.equal(status, 400);
  }
  assert.equal((await backend('CreateToken', { subject: 'ann' })).status, 400);
  assert.equal((await backend('RevokeTokens', {})).status, 400);
});

test("a key grant allows no Work, even with a backend's cursor", async () => {
  await admin.queues.create('private', { leaseMs: 600_000 });
  await backend('Publish', { topic: 'private', messages: [{ key: 'bob' }] });
  const { cursor } = await backend('Work', { queue: 'private', wait: '30s' });
  const bob = await browserOf('bob', [{ operation: 'ALL', topic: 'private', key: 'bob' }]);
  assert.equal((await bob('Work', { queue: 'private', cursor })).status, 403);
  assert.equal((await admin.queues.describe('private')).running, 1);
});

test('a worker that is over its quota still extends and completes its jobs, and gets no more', async () => {
  await admin.queues.create('metered', { leaseMs: 600_000 });
  await root.admin.setQuotas({ quotas: [{ user: 'app', clientId: 'slow', consumeBytesPerSecond: 100n }] });
  await backend('Publish', { topic: 'metered', messages: numbered(2, () => ({ text: 'x'.repeat(100_000) })) });
  const work = (more) => backend('Work', { queue: 'metered', clientId: 'slow', wait: '0.2s', ...more });
  const { cursor } = await work({ wait: '30s' });
  assert.partialDeepStrictEqual(await work({ cursor, extend: true }), { status: 200 });
  const { jobs, warnings } = await work({ cursor });
  assert.deepEqual([jobs, warnings], [[], ['the user is over its consume quota']]);
  assert.partialDeepStrictEqual(await admin.queues.describe('metered'), { running: 0, waiting: 1 });
});
