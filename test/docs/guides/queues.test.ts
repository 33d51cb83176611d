/** Follows docs/using/queues.md. */
import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { codec, connect, NonRetriableError, PostponeError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { Guide, needsBash } from '../testing/guide.ts';

test('the queue guide works as written', needsBash, async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: {} } });
  await using guide = new Guide('docs/using/queues.md', { env: { FLEETMQ_URL: fleet.url } });
  const { client } = fleet;
  const { queues } = client.admin;
  await queues.create('emails', { attempts: 5, backoffMs: 100 });
  const emails = client.queue('emails', { value: codec.json() });
  const has = (counts, queue = 'emails') =>
    waitFor(`${queue} has ${JSON.stringify(counts)}`, async () => {
      const actual = await queues.describe(queue);
      return Object.entries(counts).every(([state, count]) => actual[state] === count);
    });

  // Adding jobs.
  const order = { email: 'ann@example.com' };
  await guide.js('transactionalProducer', { client, codec, emails, order });
  const orders = client.consumer({ topic: 'orders', from: 'earliest', until: { count: 1 }, value: codec.json() });
  assert.deepEqual(await Array.fromAsync(orders, ({ value }) => value), [order]);
  await guide.sh('fleetmq-delay-ms');
  await has({ waiting: 1, delayed: 1 });
  const addOnce = guide.take('checkDuplicate');
  for (const isDuplicate of [false, true]) {
    await guide.runJs(addOnce);
    assert.equal(guide.value('isDuplicate'), isDuplicate);
  }
  const debounce = guide.take("ifPending: 'replace'");
  await guide.runJs(debounce);
  const replaced = await emails.job('digest-eve');
  await guide.runJs(debounce);
  assert.ok((await emails.job('digest-eve')).offset > replaced.offset);
  await guide.js('priorityLevels');
  await has({ waiting: 3, delayed: 2 });

  // Running workers. The fragment closes its client, so it gets its own.
  const sent = [];
  const sendMail = async ({ to }) => `message ${sent.push(to)}`;
  const signals = new EventEmitter();
  await using own = await connect({ url: fleet.url });
  const ownEmails = own.queue('emails', { value: codec.json() });
  const working = guide.js('SIGTERM', { client: own, emails: ownEmails, sendMail, process: signals });
  await waitFor('three completions', () => guide.logged.length === 3);
  signals.emit('SIGTERM');
  await working;
  assert.deepEqual(sent, ['locked-out@example.com', 'ann@example.com', 'eve@example.com']);
  assert.match(guide.logged[0], /^\d+ message 1$/);

  // A retry continues where the failed attempt stopped.
  const [rendered, attempts] = [[], []];
  await guide.runJs('', {
    client,
    emails,
    renderInvoice: ({ to }) => `invoice ${rendered.push(to)}`,
    sendMail: ({ pdf }) => assert.ok(attempts.push(pdf) > 1, 'the first attempt fails'),
  });
  await using invoices = guide.value(guide.take('updateValue'));
  await emails.add({ to: 'bob@example.com' });
  await waitFor('two attempts', () => attempts.length === 2);
  await invoices.close();
  assert.deepEqual(attempts, ['invoice 1', 'invoice 1']);

  // Rate limits.
  await guide.js('rateLimit');
  const webhooks = client.queue('webhooks');
  const postpone = guide.take('PostponeError');
  const response = new Response(null, { status: 429, headers: { 'retry-after': '3600' } });
  await webhooks.addMany(Array.from({ length: 11 }, () => ({ value: 'call' })));
  await using caller = webhooks.work(() => guide.runJs(postpone, { response, PostponeError }), { concurrency: 11 });
  await has({ delayed: 11 }, 'webhooks');
  await caller.close();
  assert.partialDeepStrictEqual((await queues.describe('webhooks')).settings.rateLimit, { max: 10, perMs: 1000 });

  // Fairness between tenants.
  const exported = [];
  await guide.js('queuePrefix', { client, codec, runExport: (queue, value) => exported.push(`${queue} ${value}`) });
  await using _exporter = guide.value('worker');
  await guide.js('queueNameOf');
  const queueNameOf = guide.value('queueNameOf');
  const tenantOf = guide.value('tenantOf');
  assert.equal(queueNameOf('ann@example.com'), 'exports.ann_40example.com');
  const ascii = Array.from({ length: 128 }, (_, code) => String.fromCharCode(code));
  for (const tenant of [...ascii, '', 'a@b', 'a_40b', 'a%40b', 'org:7', 'é😀', '@'.repeat(80)]) {
    const { name } = client.queue(queueNameOf(tenant));
    assert.match(name, /^exports\.[\w.-]{0,241}$/);
    assert.equal(tenantOf(name), tenant);
  }
  assert.throws(() => client.queue(queueNameOf('@'.repeat(81))), { code: 'INVALID_REQUEST' });
  await guide.js('addExport');
  const addExport = guide.value('addExport');
  await Promise.all([addExport('acme', 1), addExport('acme', 2), addExport('zeta', 3)]);
  await addExport('acme', 4);
  await waitFor('the exports', () => exported.length === 4);
  assert.deepEqual(exported.sort(), ['exports.acme 1', 'exports.acme 2', 'exports.acme 4', 'exports.zeta 3']);
  await using checkout = client.transactionalProducer({ transactionalId: 'exports' });
  await checkout.transaction((transaction) => addExport('org:ann@example.com', 5, { transaction }));
  await waitFor("the transaction's export", () => exported.length === 5);
  assert.equal(exported[4], 'exports.org_3Aann_40example.com 5');

  await guide.js('emails.schedule(');
  assert.match(guide.logged.at(-1), /digest.*probe/s);
  assert.partialDeepStrictEqual(await emails.schedules(), [{ id: 'digest' }]);
  assert.equal((await emails.schedules()).length, 1);

  // Following a job.
  await emails.add({ to: 'dan@example.com' }, { jobId: 'reminder-dan', delayMs: 3_600_000 });
  await using worker = emails.work(({ value }) => {
    if (value.to === 'nobody') throw new NonRetriableError('no such mailbox');
    return `sent to ${value.to}`;
  });
  await guide.js('emails.result');
  assert.equal(guide.value('messageId'), 'sent to dan@example.com');
  assert.equal((await emails.job('reminder-dan')).state, 'cancelled');

  // Managing queues. The list is longer than a page, and has the job at offset 41.
  const dead = await emails.add({ to: 'nobody' });
  await has({ dead: 1 });
  await worker.close();
  const sixtyJobs = Array.from({ length: 60 }, () => ({ value: { to: 'all@example.com' } }));
  await emails.addMany(sixtyJobs);
  await waitFor('the jobs', async () => (await queues.describe('emails')).waiting >= 60);
  const { waiting, delayed } = await queues.describe('emails');
  await guide.js('queues.drain');
  assert.match(guide.logged.at(-1), new RegExp(`^${dead.offset} .*no such mailbox`, 's'));
  assert.equal(guide.value('count'), waiting + delayed, 'one job was retried, and one discarded');
  await has({ waiting: 0, delayed: 0, dead: 0 });
  await emails.addMany(sixtyJobs);
  await has({ waiting: 60 });
  await guide.js('jobPage');
  assert.equal(guide.value('page').jobs.length, 50);
  assert.ok(guide.value('page').next);

  // Replaying records as jobs.
  await client.admin.topics.create('signups');
  await client.producer({ value: codec.json() }).send('signups', { to: 'new@example.com' });
  await emails.add({ to: 'new@example.com' }, { jobId: '0:0' });
  await has({ waiting: 61 });
  const { droppedDuplicates } = await queues.describe('emails');
  const replay = guide.take('mailers-replay-1');
  await guide.runJs(replay, { client, codec, emails });
  await has({ waiting: 62, droppedDuplicates });
  await guide.runJs(replay);
  await has({ waiting: 62, droppedDuplicates: droppedDuplicates + 1 });
  assert.match(await guide.run('fleetmq queue describe emails'), /^\d+ dropped as duplicates/m);
  guide.end();
});
