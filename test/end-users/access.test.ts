/** A token with a subject or key grants is an access boundary: every call either filters by it or refuses it. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { create, fromBinary, toBinary, toJsonString } from '@bufbuild/protobuf';
import { createClient } from '@connectrpc/connect';
import { connect } from '@fleetmq/client/node';
import { AuthService } from '@fleetmq/gen/client/auth';
import { FeedService, OpenFeedsRequestSchema } from '@fleetmq/gen/client/feeds';
import { KeyService } from '@fleetmq/gen/client/keys';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { rules } from '@fleetmq/security/gate';
import { errorName } from '@fleetmq/shared';
import { Kafka, logLevel } from 'kafkajs';
import { methods } from '../contract/testing/contract.ts';
import { grantOf, outcomeOf, requestFor, startAccessCluster } from '../security/testing/access-cluster.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
const { client: backend, url, security } = cluster.fleet;
const tls = { ca: security.ca };
await cluster.createTopics('inbox');
await backend.admin.queues.create('work', { partitions: 1, keepResultsMs: 60_000 });
await backend.producer().send([
  { topic: 'inbox', key: 'secret', value: 'secret' },
  { topic: 'inbox', key: 'ann', value: 'hello' },
]);
await backend.queue('work').add('secret', { key: 'secret', jobId: 'secret' });

const keyGrant = (keys, operation = 'READ') => ({ operation, resourceType: 'key', resourceName: '*', ...keys });
const tokenOf = async (subject, ...scope) => (await backend.createToken({ subject, scope })).token;
const pageOf = (token) => connect({ url, tls, auth: { token } });
const ends = async () =>
  JSON.stringify(await Promise.all(['inbox', 'work'].map((name) => backend.admin.listOffsets(name, 'latest'))));

/** Aims a call at the other user's record or job. */
function trespassOf(method, name) {
  if (rules.get(method).clients === undefined) return {};
  const record = { key: Buffer.from('secret'), value: Buffer.from('forged') };
  const request = requestFor(method, name);
  return {
    ...request,
    validateOnly: false,
    group: '',
    records: [record],
    messages: [{ key: 'secret', text: 'forged' }],
    selection: { keys: [Buffer.from('ann'), record.key] },
    partitions: method === KeyService.method.findLast ? [0] : request.partitions,
    count: 5,
    job: {},
    jobs: [{}],
  };
}

/** What the calls that do not refuse may return. */
const harmless = {
  WhoAmI: /"subject":"ann"/,
  GetBrokerList: /"brokers"/,
  GetClusterMetadata: /"clusterId"/,
  GetTopicMetadata: /"topicId"/,
  GetSchema: /no schema|^\{\}$/,
  ListOffsets: /"topicPartition"/,
  ListTopics: /^(?!.*(inbox|work))\{/,
  ListTopicUsage: /^(?!.*(inbox|work))\{/,
  OpenFeeds: /^\{\}$/,
  ListQueues: /^\{\}$/,
  ListGroups: /^\{\}$/,
  ListTransactions: /^\{\}$/,
  ListConditions: /^\{\}$/,
  UpdateWatch: /^INVALID_REQUEST/,
  UpdateQuery: /^INVALID_REQUEST/,
  CloseQuery: /^INVALID_REQUEST/,
  GetJob: /^\{\}$|^\{"job":\{"state":"JOB_STATE_UNKNOWN"\}\}$|not a queue/,
  CancelJob: /^\{\}$|not a queue/,
  AwaitJobs: /^\{"jobs":\[\{\}\]\}$|not a queue/,
  DiscardJobs: /^\{"skipped":\[\{\}\]\}$|not a queue/,
};
const walked = methods.filter(
  (method) =>
    rules.get(method).clients !== 'anyone' &&
    !method.parent.typeName.startsWith('grpc.') &&
    method !== AuthService.method.logout,
);

test("no RPC on any listener shows or changes another user's records or jobs", async () => {
  await walkWith(await tokenOf('ann', keyGrant({ key: 'ann' }, 'ALL'), keyGrant({ keyPrefix: 'ann/' }, 'ALL')));
});

test('neither does one with keys from a table, in which only others have that key', async () => {
  await backend.admin.topics.create('members', { config: { 'cleanup.policy': 'compact' } });
  const rows = [
    ['ann/ann', ''],
    ['bob/secret', ''],
    ['ann/secret', ''],
    ['ann/secret', null],
  ];
  await backend.producer().send(rows.map(([key, value]) => ({ topic: 'members', key, value })));
  const grants = ['inbox', 'work'].map((resourceName) => keyGrant({ keysFrom: 'members', resourceName }, 'ALL'));
  await walkWith(await tokenOf('ann', ...grants), /UNAUTHORIZED/);
});

/** `alsoFine` matches the outcomes that are acceptable besides a harmless one. */
async function walkWith(token, alsoFine = /^$/) {
  const before = await ends();
  const wrong = [];
  for (const listener of ['gateway', 'broker']) {
    const { transport } = cluster.dial(listener, { token });
    for (const method of walked) {
      for (const name of ['inbox', 'work']) {
        const outcome = await outcomeOf(transport, method, trespassOf(method, name));
        const expected = (listener === 'gateway' && harmless[method.name]) || /UNAUTHORIZED|^UNIMPLEMENTED/;
        // A denial names the key that the caller has sent.
        const isLeak = /secret|c2VjcmV0/.test(outcome.replace(/key \\?"secret/, ''));
        if (!(expected.test(outcome) || alsoFine.test(outcome)) || isLeak)
          wrong.push(`${method.name} at ${listener}: ${outcome}`);
      }
    }
  }
  assert.deepEqual(wrong, []);
  assert.ok(walked.length > 100);
  assert.equal(await ends(), before);
  assert.equal((await backend.queue('work').job('secret')).state, 'waiting');
  assert.ok(cluster.audit({ subject: 'ann', rpc: 'Fetch' }).length > 0);
}

test("no feed of Watch shows another user's records or jobs", async () => {
  const { transport } = cluster.dial('gateway', { token: await tokenOf('ann', keyGrant({ key: 'ann' }, 'ALL')) });
  const watch = (feed) =>
    outcomeOf(transport, MessageService.method.watch, { feeds: [feed], continueOnError: true, asText: true });
  const selections = [{ keys: ['secret'] }, { keys: ['ann', 'secret'] }, { keyPrefixes: ['a'] }, { allKeys: true }];
  for (const selection of selections) {
    for (const start of [{ last: 5 }, { cursor: `h1.${(await backend.admin.topics.describe('inbox')).topicId}.0` }])
      assert.match(
        await watch({ topic: 'inbox', ...selection, ...start }),
        /^\{"updates":\[\{"error":\{"code":"UNAUTHORIZED"/,
      );
  }
  assert.match(await watch({ topic: 'inbox', keys: ['ann'], last: 5 }), /"hello"/);
  for (const job of [{ ref: '0:0' }, { jobId: 'secret' }])
    assert.match(
      await watch({ topic: 'work', job: { ...job, chunks: true } }),
      /^\{"updates":\[\{"outcome":\{"state":"JOB_STATE_UNKNOWN"\}\}\]\}$/,
    );
});

test('every call that can share a stream has the same outcome there as on its own', async () => {
  const token = await tokenOf('ann', keyGrant({ key: 'ann' }, 'ALL'));
  const { transport } = cluster.dial('gateway', { token });
  for (const { localName } of OpenFeedsRequestSchema.field.calls.message.fields) {
    const method = walked.find((each) => each.localName === localName && each.parent.typeName.includes('.client.'));
    for (const name of ['inbox', 'work']) {
      const request = trespassOf(method, name);
      const value = toBinary(method.input, create(method.input, request));
      const calls = [{ request: { case: localName, value } }];
      const responses = await Array.fromAsync(createClient(FeedService, transport).openFeeds({ calls }));
      const { error, message } = responses.find(({ id }) => id === 1);
      const outcome = error
        ? `${errorName(error.code)}: ${error.message}`
        : toJsonString(method.output, fromBinary(method.output, message));
      assert.equal(outcome, await outcomeOf(transport, method, request));
    }
  }
});

test('a subject with every permission still cannot write without being recorded', async () => {
  const token = await tokenOf('ann', grantOf('ALL topic *'), grantOf('ALL transactional_id *'));
  const { transport } = cluster.dial('gateway', { token });
  const writes = walked.filter((method) => rules.get(method).traffic === 'produce' || method.name === 'SetSchedule');
  for (const method of writes.filter(({ name }) => !['Publish', 'Append', 'SetPresence'].includes(name)))
    assert.match(
      await outcomeOf(transport, method, trespassOf(method, 'work')),
      /^UNAUTHORIZED.*end user/,
      method.name,
    );

  const sasl = { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: token }) };
  const kafka = new Kafka({ brokers: [new URL(url).host], ssl: tls, sasl, logLevel: logLevel.NOTHING }).admin();
  await assert.rejects(kafka.connect(), /cannot use Kafka's protocol/);
  await kafka.disconnect();
});

test('a selection must be within the READ grants for its topic', async () => {
  const elsewhere = { ...keyGrant({ key: 'other' }), resourceName: 'work' };
  const grants = [
    keyGrant({ key: 'ann' }),
    keyGrant({ keyPrefix: 'ann/' }),
    keyGrant({ key: 'out' }, 'WRITE'),
    elsewhere,
  ];
  await using page = await pageOf(await tokenOf('ann', ...grants));
  const read = (onlyKeys, from) => Array.fromAsync(page.consumer({ topic: 'inbox', onlyKeys, from, until: 'end' }));
  for (const from of ['earliest', { last: 5 }]) {
    assert.equal((await read(['ann', 'ann/x'], from)).length, 1);
    for (const onlyKeys of [undefined, ['anna'], ['an'], ['ann', 'secret'], ['out'], ['other'], { prefix: 'ann' }])
      await assert.rejects(
        read(onlyKeys, from),
        { code: 'UNAUTHORIZED', message: /onlyKeys/ },
        JSON.stringify(onlyKeys),
      );
  }
});

test("a feed never exceeds the ACLs of the token's creator, and ends with them or with a logout", async () => {
  const creator = await cluster.user('shop', 'CREATE token shop', 'DESCRIBE topic inbox');
  const { token } = await creator.gateway.auth.createToken({ subject: 'ann', scope: [keyGrant({ key: 'ann' })] });
  await using page = await pageOf(token);
  const open = () => page.consumer({ topic: 'inbox', onlyKeys: ['ann'], from: 'earliest' })[Symbol.asyncIterator]();
  await assert.rejects(open().next(), { code: 'UNAUTHORIZED' });
  for (const [code, end] of [
    ['UNAUTHORIZED', () => cluster.revoke('shop', 'READ topic inbox')],
    ['UNAUTHENTICATED', () => cluster.dial('gateway', { token }).auth.logout({})],
  ]) {
    await cluster.grant('shop', 'READ topic inbox');
    const feed = open();
    assert.equal((await feed.next()).value.offset, 1);
    await end();
    await assert.rejects(feed.next(), { code });
  }
});

test('a mistake in a subject or a key grant creates no token', async () => {
  const good = keyGrant({ key: 'ann' });
  const grants = [
    {},
    { key: '' },
    { keyPrefix: '' },
    { key: 'a', keyPrefix: 'a' },
    { key: 'a\ud800' },
    { key: 'a', partitions: [0] },
    { key: 'a', operation: 'ALTER' },
    { key: 'a', resourceType: 'topic' },
  ];
  const requests = [
    ...grants.map((keys) => ({ subject: 'ann', scope: [keyGrant(keys)] })),
    ...['', 'a\nb', 'a'.repeat(257)].map((subject) => ({ subject, scope: [good] })),
  ];
  for (const request of requests)
    assert.match(await outcomeOf(cluster.root.transport, AuthService.method.createToken, request), /^INVALID_REQUEST/);
  for (const options of [
    ...requests,
    { subject: undefined, scope: [good] },
    { subject: 7, scope: [good] },
    { user: 'ann', scope: [good] },
    { scope: [{ ...good, readOnly: true }] },
    { subject: 'ann', scope: [{ ...grantOf('READ topic inbox'), onlyKeys: ['ann'] }] },
  ])
    await assert.rejects(backend.createToken(options), { code: 'INVALID_REQUEST' }, JSON.stringify(options));
  await assert.rejects(backend.admin.acls.create({ principal: 'User:ann', ...good }), { code: 'INVALID_REQUEST' });
});

test("each subject has a quota of its own, and none uses its creator's", async () => {
  const creator = await cluster.user('metered', 'CREATE token metered', 'READ topic inbox');
  await backend.admin.quotas.set({ user: 'metered', consumeBytesPerSecond: 1 });
  const fetch = methods.find(({ name }) => name === 'Fetch');
  const read = ({ transport }) => outcomeOf(transport, fetch, requestFor(fetch, 'inbox'));
  const visitor = async (subject) =>
    cluster.dial('gateway', await creator.gateway.auth.createToken({ subject, scope: [grantOf('READ topic inbox')] }));
  assert.match(await read(await visitor('ann')), /"batches"/);
  assert.match(await read(await visitor('ann')), /^LIMIT_EXCEEDED: subject "ann"/);
  for (const other of [await visitor('bob'), creator.gateway]) assert.match(await read(other), /"batches"/);
});
