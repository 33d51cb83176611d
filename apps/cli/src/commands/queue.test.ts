/** The queue commands, against one broker. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { codec, NonRetriableError, PostponeError } from '@fleetmq/client';
import { settingsWithOptions } from '@fleetmq/metadata';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { defaultTextOf } from '../arguments/queue-settings.ts';
import { slowRelay } from '../testing/sockets.ts';
import { commandsFor } from '../testing/terminal.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { execute, succeed } = commandsFor(fleet.url);
const queue = (...args) => succeed(['queue', ...args]);
const json = async (...args) => JSON.parse(await queue(...args, '-o', 'json'));
const states = async (name) => (await json('jobs', name)).map(({ offset, state }) => `${offset} ${state}`);

async function assertFails(args, code, pattern) {
  const outcome = await execute(['queue', ...args]);
  assert.match(outcome.err, pattern);
  assert.equal(outcome.code, code);
}

test('a queue is created, configured, paused, purged and deleted', async () => {
  assert.match(await queue('create', 'emails', '--attempts', '5', '--backoff', '10s'), /^queue emails: 1 partition/);
  assert.match((await execute(['queue', 'create', 'emails', '--if-not-exists'])).err, /were not changed/);
  assert.deepEqual(await json('config', 'emails', '--lease', '2m', '--max-backoff', '30d', '--deduplication', '0s'), {
    attempts: 5,
    backoffMs: 10_000,
    maxBackoffMs: 2_592_000_000,
    leaseMs: 120_000,
    deduplicationMs: 0,
  });
  assert.equal(await queue('add', 'emails', 'now'), 'added job 0:0 to queue emails\n');
  const produced = await execute(['produce', 'emails', '-H', 'fleetmq-delay-ms=600000'], 'a\nb');
  assert.match(produced.err, /^2 records to emails in \S+ s\n$/);
  await queue('pause', 'emails');
  assert.match(
    await queue('list'),
    /^QUEUE +WAITING +DELAYED +RUNNING +DEAD +OLDEST .*\nemails +1 +2 +0 +0 +\d.* paused\n$/,
  );
  await queue('resume', 'emails');
  assert.match(await queue('describe', 'emails'), /^queue emails {2}active .*\nlease +2 min\n/s);
  assert.match(await succeed(['topic', 'describe', 'emails']), /this is a queue.*segment.bytes +33554432/s);
  assert.equal(await succeed(['__complete', 'fleetmq queue jobs e']), 'emails\n');

  await assertFails(['purge', 'emails'], 2, /give --yes/);
  assert.match(await queue('purge', 'emails', '--dry-run'), /all jobs of queue emails \(1 waiting, 2 delayed\)/);
  assert.equal((await states('emails')).length, 3);
  await queue('purge', 'emails', '--yes');
  assert.deepEqual(await states('emails'), []);
  await queue('delete', 'emails', '--yes');
  await assertFails(['add', 'emails', 'x'], 1, /there is no queue emails\n.*fleetmq queue create emails/);
});

test('--skip-running discards the other jobs, and lets a running one finish', async (t) => {
  await queue('create', 'busy');
  t.after(() => queue('delete', 'busy', '--yes'));
  for (const id of ['a', 'b', 'c']) await queue('add', 'busy', id, '--id', id);
  const [started, released] = [Promise.withResolvers(), Promise.withResolvers()];
  await using _worker = fleet.client.queue('busy').work(() => {
    started.resolve();
    return released.promise;
  });
  using _release = { [Symbol.dispose]: released.resolve };
  await started.promise;
  const discard = ['discard', 'busy', '--skip-running', '--yes'];
  await assertFails([...discard, '0', '1'], 1, /^discarded 1 job\n.*skipped 0:0: .*not running/);
  await assertFails([...discard, '--id', 'a'], 1, /skipped 0:0: it is running/);
  assert.equal((await json(...discard, '--id', 'c')).count, 1);
  assert.equal((await json(...discard, '--dead')).count, 0);
  assert.deepEqual(await states('busy'), ['0 running']);
  assert.equal((await json('discard', 'busy', '0', '--yes')).count, 1);
});

test('jobs are paged, retried and discarded, and a skipped one fails the command', async () => {
  await queue('create', 'work');
  for (const value of ['first', 'duplicate']) await queue('add', 'work', value, '--id', 'order-1');
  await queue('add', 'work', 'later', '--delay', '30d');
  await assertFails(['add', 'work', 'x', '-H', 'fleetmq-delay-ms=abc'], 2, /reserved: use --delay/);
  await succeed(['produce', 'work', '-H', 'fleetmq-delay-ms=soon'], 'a\nb\nc');
  assert.deepEqual(await states('work'), ['0 waiting', '2 delayed', '3 dead', '4 dead', '5 dead']);
  const page = await execute(['queue', 'jobs', 'work', '--state', 'dead', '--from', '4', '-n', '1']);
  assert.match(page.out, /^JOB .*\n0:4 +dead .* b +invalid header.*\n$/);
  assert.match(page.err, /continue with --from 0:5/);

  await assertFails(['retry', 'work', '0:2', '3', '0', '7:7'], 1, /^retried 2 jobs\n.*skipped 0:0, 7:7: /);
  assert.match(await queue('discard', 'work', '--dead', '--dry-run'), /all dead jobs \(2\)/);
  assert.deepEqual(await json('discard', 'work', '4', '0:4', '--yes'), { queue: 'work', count: 1, skipped: [] });
  assert.equal((await json('retry', 'work', '--dead')).count, 1);
  assert.deepEqual(await states('work'), ['0 waiting', '2 waiting', '3 waiting', '5 waiting']);
  await assertFails(['show', 'work', '1'], 1, /has no job 0:1/);
});

test("a job's key, value, headers and error stay text", async () => {
  const hostile = '\x1b]0;title\x07\r\u202e\nstate     forged';
  await queue('create', 'hostile');
  await queue('add', 'hostile', hostile, '--id', hostile, '-k', hostile, '-H', `${hostile}=${hostile}`);
  await using _ = fleet.client.queue('hostile').work(() => Promise.reject(new NonRetriableError(hostile)));
  await waitFor('the job to die', async () => (await json('describe', 'hostile')).dead === 1);
  const shown = await queue('show', 'hostile', '0');
  assert.deepEqual(shown.match(/^state.*/gm), ['state     dead']);
  assert.match(shown, /^error .*\\x1b]0;title/m);
  assert.match(shown, /^stack +at .*queue\.test\.ts/m);
  const scheduled =
    (await queue('schedule', 'hostile', hostile, hostile, '--every', '1d')) + (await queue('schedules', 'hostile'));
  assert.equal(scheduled.split('\n').length, 4);
  const listed = await queue('jobs', 'hostile');
  assert.equal(listed.split('\n').length, 3);
  const printed = await queue('show', 'hostile', '0', '-o', 'json');
  assert.doesNotMatch((shown + listed + printed + scheduled).replaceAll('\n', ''), /[\p{Cc}\p{Bidi_Control}]/u);
  const { key, value, headers, error } = JSON.parse(printed);
  assert.deepEqual([key, value, headers[0]], [hostile, hostile, [hostile, hostile]]);
  assert.ok(error.includes(hostile));
});

test('a rate limit is set, reported while it holds jobs back, and removed', async () => {
  await queue('create', 'limited', '--rate-limit', '1/h', '--keep-results', '2h');
  await succeed(['produce', 'limited'], 'a\nb');
  await using _ = fleet.client.queue('limited').work(() => undefined);
  assert.equal(await queue('result', 'limited', '0'), '');
  assert.match(
    await queue('describe', 'limited'),
    /^queue limited {2}rate limited .*\nrate-limit +1 per 1 h\nkeep-results +2 h\n/s,
  );
  for (const text of ['1,500/15m', '1500 per 15 min']) {
    assert.deepEqual((await json('config', 'limited', '--rate-limit', text)).rateLimit, { max: 1500, perMs: 900_000 });
  }
  for (const text of ['10', '10/60', '0/s', '1/0s', '1/2/s', '1.5/s'])
    await assertFails(['config', 'limited', '--rate-limit', text], 2, /--rate-limit/);
  assert.match(
    await queue('config', 'limited', '--rate-limit', 'none', '--keep-results', 'none'),
    /rate-limit +none\nkeep-results +none/,
  );
});

test('a job is followed to its result, its death or its cancellation', async () => {
  await queue('create', 'calls');
  await assertFails(['add', 'calls', 'x', '--wait'], 2, /keeps no results\n.*config calls --keep-results 1h/);
  await queue('config', 'calls', '--keep-results', '1h');
  let signal: AbortSignal;
  await using _ = fleet.client.queue('calls', { value: codec.string }).work(
    (job) => {
      if (job.value === 'bad') throw new NonRetriableError('no such user');
      if (job.value !== 'hang') return { echo: job.value };
      signal = job.signal;
      return once(signal, 'abort');
    },
    { concurrency: 2 },
  );
  assert.equal(await queue('add', 'calls', 'a\n\u202e', '--id', '7', '--wait'), '{"echo":"a\\n\\u202e"}\n');
  assert.match(
    await queue('show', 'calls', '--id', '7'),
    /^job +0:0\nstate +completed\nattempts +1\nadded .*\nfinished .*\nresult +{"echo".*\n$/,
  );
  assert.equal((await json('add', 'calls', 'duplicate', '--id', '7', '--wait')).result, '{"echo":"a\\n\u202e"}');
  await assertFails(['cancel', 'calls', '--id', '7', '--yes'], 1, /skipped 0:0: it has already finished/);
  await assertFails(['add', 'calls', 'bad', '--wait'], 1, /JOB_DEAD: job 0:2 is dead: .*no such user/);

  await queue('add', 'calls', 'hang', '--id', 'hung');
  await waitFor('the job to start', () => signal);
  await assertFails(['result', 'calls', '--id', 'hung', '--timeout', '2s'], 3, /TIMEOUT/);
  assert.match(await queue('cancel', 'calls', '--id', 'hung', '--dry-run'), /job 0:3 \(running\)/);
  await queue('cancel', 'calls', '--id', 'hung', '--yes');
  await waitFor('the handler to be aborted', () => signal.aborted);
  await assertFails(['result', 'calls', '3'], 1, /JOB_CANCELLED/);
  await assertFails(['result', 'calls', '99'], 1, /has no job 0:99/);
  await assertFails(['show', 'calls', '0', '--id', '7'], 2, /not both/);
});

test('jobs get priorities and their own options, and their progress and completions are shown', async () => {
  await queue('create', 'videos', '--keep-dead', '7d', '--priority-levels', '3', '--running-limit', '1');
  assert.match(
    await queue('config', 'videos'),
    /keep-dead +7 d\nkeep-dead-count .*\npriority-levels +3\nrunning-limit +1\n/,
  );
  const add = (...args) => queue('add', 'videos', ...args);
  await add('draft', '--id', 'next-year', '--delay', '366d');
  await add('final', '--id', 'next-year', '--delay', '366d', '--if-pending', 'replace');
  await add('flaky', '--attempts', '1', '--fixed-backoff', '1s');
  await add('urgent', '--id', 'u', '--priority', '1', '--backoff', '2s');
  assert.match(await add('again', '--id', 'u', '--check-duplicate'), /dropped the job/);
  assert.equal((await json('add', 'videos', 'new', '--id', 'n', '--check-duplicate')).isDuplicate, false);
  const backoffOf = async (offset) =>
    new Map((await json('show', 'videos', offset)).headers).get('fleetmq-job-backoff');
  assert.deepEqual([await backoffOf('2'), await backoffOf('3')], ['fixed:1000', 'exponential:2000']);

  const [reported, released] = [Promise.withResolvers(), Promise.withResolvers()];
  await using _worker = fleet.client.queue('videos', { value: codec.string }).work(async (job) => {
    if (job.value === 'flaky') throw new Error('no codec');
    reported.resolve(await job.updateProgress({ frames: 12 }));
    await released.promise;
  });
  using _release = { [Symbol.dispose]: released.resolve };
  await reported.promise;
  const listed = await queue('jobs', 'videos');
  assert.match(listed, /ID +PRIORITY +PROGRESS .*\n0:1 +delayed .* next-year +- +- +- +final /);
  assert.match(listed, /\n0:3 +running .* u +1 +{"frames":12} /);
  assert.match(await queue('show', 'videos', '3'), /\nid +u\npriority +1\nworker .*\nprogress +{"frames":12}\n/);
  released.resolve();
  await waitFor('two completions', async () =>
    /\n2 jobs completed; .* completed\/s/.test(await queue('describe', 'videos')),
  );
  assert.equal((await json('show', 'videos', '2')).state, 'dead');

  await queue('schedule', 'videos', 'sweep', 'x', '--every', '1d', '--skip-if-pending', '--priority', '2');
  assert.match(await queue('schedules', 'videos'), /every 1 d unless pending/);
  assert.deepEqual((await json('schedules', 'videos'))[0].headers, [['fleetmq-job-priority', '2']]);
  await assertFails(['add', 'videos', 'x', '--priority', '4'], 2, /only 3 priority levels\n.*--priority-levels 4/);
  await assertFails(['add', 'videos', 'x', '--priority', '9'], 2, /from 1 to 8/);
  await assertFails(['add', 'videos', 'x', '--if-pending', 'keep'], 2, /needs --id/);
  await assertFails(['config', 'videos', '--keep-dead', '7'], 2, /needs a unit/);
  assert.match(
    await queue('config', 'videos', '--keep-dead', 'unlimited', '--running-limit', 'none'),
    /keep-dead +unlimited\n.*\n.*\nrunning-limit +none/,
  );
  assert.match(await queue('config', 'videos', '--stream-topic', 'Frames'), /stream-topic +Frames/);
  assert.match(await queue('config', 'videos', '--stream-topic', 'none'), /stream-topic +none/);
});

test('jobs are retried by ID, listed when completed, held and drained', async () => {
  assert.match(await queue('create', 'pages', '--keep-dead-count', '5'), /^queue pages/);
  await assertFails(['jobs', 'pages', '--state', 'completed'], 2, /keeps no results/);
  assert.match(await queue('config', 'pages', '--keep-results', '1h'), /keep-dead-count +5\n/);
  assert.equal((await json('config', 'pages', '--keep-dead-count', 'unlimited')).keepDeadCount, undefined);
  assert.match(await queue('config', 'pages', '--order', 'added'), /order +added\n/);
  assert.match(await queue('config', 'pages', '--order', 'due'), /order +due\n/);
  const add = (value, id, ...flags) => queue('add', 'pages', value, '--id', id, '--if-pending', 'replace', ...flags);
  for (const [value, id] of ['ok a', 'ok b', 'bad c', 'bad d', 'hold e', 'ok f'].map((job) => job.split(' ')))
    await add(value, id);
  {
    await using _ = fleet.client.queue('pages', { value: codec.string }).work(({ value, id }) => {
      if (value === 'bad') throw new NonRetriableError('no');
      if (value === 'hold') throw new PostponeError('429', { delayMs: 3_600_000, holdQueue: true });
      return id;
    });
    await waitFor('the hold', async () =>
      /on hold .*\na postponed job holds the queue until/.test(await queue('describe', 'pages')),
    );
  }
  assert.match(await queue('jobs', 'pages', '--state', 'delayed'), /\n0:4 .* holds the queue /);
  const newest = await execute(['queue', 'jobs', 'pages', '--state', 'completed', '-n', '1']);
  assert.match(newest.out, /^JOB +ID +ATTEMPTS +FINISHED +RESULT\n0:1 +b +1 +\S+Z +"b"\n$/);
  assert.match(newest.err, /continue with --from 0:0/);
  assert.partialDeepStrictEqual(await json('jobs', 'pages', '--state', 'completed', '--from', '0:0'), [
    { id: 'a', result: '"a"' },
  ]);

  assert.equal((await json('retry', 'pages', '--id', 'c')).count, 1);
  await assertFails(['retry', 'pages', '--id', 'c'], 1, /skipped 0:2: only dead and delayed/);
  await assertFails(['retry', 'pages', '--id', 'z'], 1, /no job with the ID z/);
  await assertFails(['retry', 'pages', '--id', 'c', '--dead'], 2, /only one of/);
  await add('ok', 'd', '--delay', '2h', '--max-wait', '1h');
  const { addedAtMs, dueAtMs } = await json('show', 'pages', '--id', 'd');
  assert.equal(dueAtMs - addedAtMs, 3_600_000);
  await assertFails(['add', 'pages', 'x', '--max-wait', '1h'], 2, /needs --if-pending replace/);
  await assertFails(['retry', 'pages', '3'], 1, /skipped 0:3: a newer job with the same ID has replaced it/);
  await assertFails(['retry', 'pages', '--dead'], 0, /still has 1 dead job: .*replaced/);

  await assertFails(['drain', 'pages'], 2, /give --yes/);
  assert.match(await queue('drain', 'pages', '--delayed', '--dry-run'), /\(2 waiting, 2 delayed\)/);
  assert.deepEqual(await json('drain', 'pages', '--yes'), { queue: 'pages', count: 2 });
  assert.equal((await json('drain', 'pages', '--delayed', '--yes')).count, 2);
  assert.deepEqual(await states('pages'), ['3 dead']);
});

test('schedules are set, listed with their problems, and removed', async () => {
  await queue('create', 'reports', '-c', 'max.message.bytes=1024');
  const daily = ['schedule', 'reports', 'daily', 'sales'];
  await queue(...daily, '--cron', '30 9 * * *', '--time-zone', 'Asia/Tokyo', '-k', 'k', '-H', 'a=b');
  assert.match(
    await queue('schedules', 'reports'),
    /\ndaily +30 9 \* \* \* \(Asia\/Tokyo\) +\S+T00:30:00.000Z +active +k +sales\n$/,
  );
  assert.deepEqual((await json('schedules', 'reports'))[0].headers, [['a', 'b']]);
  await queue('schedule', 'reports', 'daily', 'x'.repeat(2000), '--every', '100ms');
  await waitFor('the schedule to fail', async () =>
    /every 100 ms .* failing/.test(await queue('schedules', 'reports')),
  );
  assert.match((await execute(['queue', 'schedules', 'reports'])).err, /^daily: .*1024/);
  await queue('unschedule', 'reports', 'daily');
  await assertFails(['unschedule', 'reports', 'daily'], 1, /has no schedule daily/);
  await assertFails(daily, 2, /either --cron or --every/);
  await assertFails([...daily, '--every', '300'], 2, /needs a unit/);
  await assertFails([...daily, '--every', '1d', '--time-zone', 'UTC'], 2, /cannot be used with/);
});

test('mistakes are refused, and a topic that is not a queue is left alone', async () => {
  await succeed(['topic', 'create', 'plain']);
  await succeed(['produce', 'plain'], 'kept');
  for (const [verb, ...rest] of [['add', 'x'], ['pause'], ['jobs'], ['purge', '--yes'], ['delete', '--yes']]) {
    await assertFails([verb, 'plain', ...rest], 2, /not a queue/);
  }
  await assertFails(['create', 'plain', '--if-not-exists'], 1, /not a queue/);
  assert.equal(await succeed(['consume', 'plain', '--from', 'earliest', '--until', 'end']), 'kept\n');
  await assertFails(['retry', 'work'], 2, /either jobs or --dead/);
  await assertFails(['discard', 'work', '1', '--dead', '--yes'], 2, /not both/);
  await assertFails(['discard', 'work', '1,000', '--yes'], 2, /invalid job "1,000"/);
  await assertFails(['add', 'work', 'x', '--delay', '367d'], 2, /at most 366d/);
  await assertFails(['add', 'work', 'x', '--id', ''], 2, /1 to 200 bytes/);
});

test('only an explicit --timeout waits for a gateway that takes over 5 s to open a connection', async () => {
  using relay = await slowRelay(fleet.url, 5_500);
  const list = (...flags) => execute(['queue', 'list', '--url', relay.address, ...flags]);
  const [usual, explicit] = await Promise.all([list(), list('--timeout', '2m')]);
  assert.deepEqual([usual.code, explicit.code], [3, 0], explicit.err);
  assert.match(usual.err, /try: a longer --timeout/);
});

test('--timeout limits the write of a job whose duplicates are checked', async () => {
  await using pair = await startFleet({
    controllers: 1,
    brokers: 2,
    settings: { broker: { 'groups.partitions': 1, 'groups.replication-factor': 1 } },
  });
  const { admin } = pair.client;
  await admin.queues.create('held', { replicationFactor: 2 });
  await admin.queues.describe('held');
  const [{ leaderId }] = (await admin.topics.describe('__queues~state')).topic.partitions;
  await pair.broker(3 - leaderId).stop();
  await admin.queues.describe('held');
  const flags = ['--id', 'a', '--check-duplicate', '--timeout', '3s', '--url', pair.url];
  await assertFails(['add', 'held', 'job', ...flags], 3, /in-sync/);
});

/** A value other than the default: the text of its flag, and the value of its option. */
function otherValueOf({ kind, max, choices, namesTopic, option }) {
  if (option.per !== undefined) return ['7/s', { max: 7, perMs: 1_000 }];
  if (kind !== 'choice') return [kind === 'duration' ? `${max}ms` : String(max), max];
  return namesTopic ? ['output', 'output'] : [choices[1], choices[1]];
}

test('every declared flag changes only its own setting, and its default undoes that', async () => {
  await queue('create', 'declared');
  const defaults = await json('config', 'declared');
  for (const setting of settingsWithOptions) {
    const { flag, name } = setting.option;
    const [text, value] = otherValueOf(setting);
    assert.deepEqual(await json('config', 'declared', flag, text), { ...defaults, [name]: value });
    assert.deepEqual(await json('config', 'declared', flag, defaultTextOf(setting)), defaults);
  }
});
