/** The claims of client/queue.proto, and those of Publish, Pull and Work in fleetmq/v1/fleetmq.proto. */
import assert from 'node:assert/strict';
import { definitions } from '../../testing/stubs.ts';
import {
  atGateway,
  bytes,
  claim,
  duration,
  gives,
  kib,
  limits,
  msOf,
  patiently,
  text,
  times,
  unique,
  waits,
} from '../testing/rows.ts';

const dayMs = 86_400_000;
const publish = (rpc, message, fields) => rpc.Publish({ topic: 'log', messages: [message], ...fields });
const pull = (rpc, fields) => rpc.Pull({ topic: 'quiet', wait: {}, ...fields }, patiently());
const poll = (rpc, fields) =>
  rpc.PollJobs({ queue: 'empty', workerId: unique(), requestId: 1, ...fields }, patiently());
const absentJobs = (count) => times(count, (index) => ({ offset: 1e6 + index }));
const report = (rpc, fields) => poll(rpc, { requestId: 2, reports: [{ offset: 1e6, leaseRequestId: 1, ...fields }] });
const failure = (rpc, fields) => report(rpc, { outcome: 'JOB_OUTCOME_FAILED', ...fields });
const running = (rpc, fields) => report(rpc, { outcome: 'JOB_OUTCOME_RUNNING', ...fields });
const json = (length) => `"${text(length - 2)}"`;
const yearly = { id: 'yearly', cron: '0 0 1 1 *', record: { value: bytes(1) } };
const schedule = (rpc, fields) => rpc.SetSchedule({ queue: 'scheduled', schedule: { ...yearly, ...fields } });
const shareWaits = (rpc, call, fields) =>
  rpc.ShareWaits({ coordinatorId: 1, call: { sessionId: unique(), sequence: 1, ...call }, ...fields }, patiently());
const pollWait = (id, maxWait) => ({
  id,
  pollJobs: definitions.PollJobs.requestSerialize({
    queue: 'empty',
    workerId: unique(),
    requestId: 1,
    maxJobs: 1,
    maxWait,
  }),
});
const awaitWait = (id, maxWait) => ({
  id,
  awaitJobs: definitions.AwaitJobs.requestSerialize({ queue: 'delayed', jobs: [{}], maxWait }),
});

/** Leases the next job of "jobs" with Work, and returns a function that sends further fields with its cursor. */
async function lease(gateway) {
  const { cursor, jobs } = await gateway.Work({ queue: 'jobs' });
  const [{ ref, offset }] = jobs;
  return {
    send: (list, entry, fields = { leave: true }) =>
      gateway.Work({ queue: 'jobs', cursor, [list]: [{ ref, ...entry }], ...fields }),
    get: async () => (await gateway.GetJob({ queue: 'jobs', job: { offset } })).job,
  };
}

/** Leases a job with PollJobs, reports it, by default as failed, and returns it. */
async function settledJob(rpc, fields, queue = 'jobs') {
  const worker = { queue, workerId: unique() };
  const [{ offset }] = (await poll(rpc, { ...worker, maxJobs: 1, maxWait: duration(30_000) })).jobs;
  await poll(rpc, {
    ...worker,
    requestId: 2,
    reports: [{ offset, leaseRequestId: 1, outcome: 'JOB_OUTCOME_FAILED', ...fields }],
  });
  return (await rpc.GetJob({ queue, job: { offset } })).job;
}

const backoffMs = 10 * dayMs;

/** The queue's backoff is so long that the test's own time, and any jitter, cannot be mistaken for it. */
function assertBacksOff({ dueTime }, { fleet }) {
  const delayMs = msOf(dueTime) - fleet.clock.wallMs();
  assert.ok(delayMs > backoffMs / 3 && delayMs <= backoffMs + 1_000, `the job is due in ${delayMs} ms`);
}

export const options = { topics: { log: { partitions: 1 } } };

export async function prepare(rpc, { fleet }) {
  const { queues } = fleet.client.admin;
  for (const name of ['empty', 'delayed', 'scheduled', 'drained', 'results'])
    await queues.create(name, { partitions: 1, keepResultsMs: dayMs });
  await queues.create('jobs', { partitions: 1, backoffMs, maxBackoffMs: backoffMs, leaseMs: 3_600_000 });
  await rpc.Publish({ topic: 'jobs', messages: times(150, () => ({})) });
  await rpc.Publish({ topic: 'log', messages: times(101, () => ({})) });
  await publish(rpc, { delay: duration(100 * dayMs) }, { topic: 'delayed' });
  for (const queue of ['empty', 'delayed', 'scheduled', 'jobs']) await rpc.DescribeQueue({ queue });
}

export const rows = [
  atGateway(
    'v1.PublishRequest.messages',
    '1 to 10,000 messages.',
    limits({ min: 1, max: 10_000 }, (rpc, n) => rpc.Publish({ topic: 'log', messages: times(n, () => ({})) })),
  ),
  atGateway(
    'v1.PublishRequest.idempotency_key',
    'at most 200 bytes',
    limits({ max: 200 }, (rpc, n) => publish(rpc, {}, { idempotencyKey: `é${text(n - 2)}` })),
  ),
  ...Object.entries({
    PublishRequest: (rpc, fields) => publish(rpc, {}, fields),
    PullRequest: pull,
    WorkRequest: (rpc, fields) => rpc.Work({ queue: 'empty', leave: true, ...fields }),
  }).map(([name, call]) =>
    atGateway(
      `v1.${name}.client_id`,
      'at most 249 bytes',
      limits({ max: 249 }, (rpc, n) => call(rpc, { clientId: `é${text(n - 2)}` })),
    ),
  ),
  atGateway(
    'v1.Message.headers',
    'At most 1,000 headers.',
    limits({ max: 1_000 }, (rpc, n) => publish(rpc, { headers: Object.fromEntries(times(n, (index) => [index, ''])) })),
  ),
  atGateway(
    'v1.Message.job_id',
    'At most 200 bytes.',
    limits({ max: 200 }, (rpc, n) => publish(rpc, { jobId: `é${text(n - 2)}` }, { topic: 'jobs' })),
  ),
  atGateway(
    'v1.Message.delay',
    'At most 366 days',
    limits({ max: 366 * dayMs }, (rpc, ms) => publish(rpc, { delay: duration(ms) }, { topic: 'delayed' })),
  ),
  atGateway(
    'v1.PullRequest.group',
    'at most 1,024 bytes',
    limits({ max: 1_024 }, (rpc, n) => pull(rpc, { group: text(n) })),
  ),
  atGateway(
    'v1.PullRequest.max_messages',
    'Default: 100.',
    gives(100, async (rpc) => (await pull(rpc, { topic: 'log', wait: undefined })).messages.length),
  ),
  atGateway(
    'v1.PullRequest.max_messages',
    'Maximum: 10,000; more fails with INVALID_ARGUMENT.',
    limits({ max: 10_000 }, (rpc, maxMessages) => pull(rpc, { maxMessages })),
  ),
  atGateway(
    'v1.PullRequest.wait',
    'Default: 5 s. It is reduced to 30 s',
    waits(
      [
        [undefined, 5_000],
        [0, 0],
        [120_000, 30_000],
      ],
      (rpc, wait) => pull(rpc, { wait }),
    ),
  ),
  atGateway(
    'v1.PullRequest.processing_timeout',
    'Range: 1 s to 1 hour.',
    limits({ min: 1_000, max: 3_600_000 }, (rpc, ms) =>
      pull(rpc, { group: unique(), processingTimeout: duration(ms) }),
    ),
  ),
  atGateway(
    'v1.WorkRequest.max_jobs',
    'Default: 1.',
    gives(1, async (rpc) => (await rpc.Work({ queue: 'jobs' })).jobs.length),
  ),
  atGateway(
    'v1.WorkRequest.max_jobs',
    'Maximum: 1,000; more fails with INVALID_ARGUMENT.',
    limits({ max: 1_000 }, (rpc, maxJobs) => rpc.Work({ queue: 'empty', leave: true, maxJobs })),
  ),
  atGateway(
    'v1.WorkRequest.wait',
    'Default: 5 s. It is adjusted to between 0.2 and 30 s',
    waits(
      [
        [undefined, 5_000],
        [0, 200],
        [120_000, 30_000],
      ],
      (rpc, wait) => rpc.Work({ queue: 'empty', wait }, patiently()),
    ),
  ),
  ...Object.entries({
    'FailedJob.delay': ['failed', 'At most 366 days'],
    'PostponedJob.delay': ['postponed', 'The maximum is that of FailedJob.'],
  }).map(([field, [list, quote]]) =>
    atGateway(
      `v1.${field}`,
      quote,
      limits({ max: 366 * dayMs }, async (rpc, ms) => (await lease(rpc)).send(list, { delay: duration(ms) })),
    ),
  ),
  atGateway(
    'v1.FailedJob.error',
    '1,000 characters are kept.',
    gives(1_000, async (rpc) => {
      const job = await lease(rpc);
      await job.send('failed', { error: text(2_000) });
      return (await job.get()).error.length;
    }),
  ),
  atGateway('v1.PostponedJob.delay', "Default: the queue's backoff.", async (rpc, cluster) => {
    const job = await lease(rpc);
    await job.send('postponed', {});
    assertBacksOff(await job.get(), cluster);
  }),
  atGateway(
    'v1.JobProgress.json',
    'Up to 4,096 bytes of JSON',
    limits({ max: 4_096 }, async (rpc, n) => (await lease(rpc)).send('progress', { json: json(n) }, { extend: true })),
  ),
  atGateway(
    'v1.JobProgress.new_text',
    'It may have 512 KiB',
    limits({ max: 512 * kib }, async (rpc, n) =>
      (await lease(rpc)).send('progress', { newText: text(n) }, { extend: true }),
    ),
  ),

  claim(
    'JobReport.retry_after',
    'at most 30 days, or 366 if has_long_delays is set',
    limits({ max: 366 * dayMs }, (rpc, ms) => failure(rpc, { retryAfter: duration(ms) })),
  ),
  claim(
    'PollJobsResponse.has_long_delays',
    'up to 366 days',
    gives(true, async (rpc) => (await poll(rpc)).hasLongDelays),
  ),
  claim('JobReport.retry_after', "Default: the queue's backoff.", async (rpc, cluster) =>
    assertBacksOff(await settledJob(rpc), cluster),
  ),
  claim(
    'JobReport.jitter',
    'from 0 to 1',
    limits({ min: 0, max: 1, step: 0.5 }, (rpc, jitter) => failure(rpc, { jitter })),
  ),
  claim(
    'JobReport.stack',
    'up to 3,000 bytes',
    gives(
      3_000,
      async (rpc) => (await settledJob(rpc, { outcome: 'JOB_OUTCOME_REJECTED', stack: text(4_000) })).stack.length,
    ),
  ),
  claim(
    'JobReport.result',
    'up to 64 KiB. With more, the job is completed without it.',
    gives([64 * kib, undefined], async (rpc, { gateway }) => {
      const lengths = [];
      for (const length of [64 * kib, 64 * kib + 1]) {
        await publish(gateway, {}, { topic: 'results' });
        const job = await settledJob(rpc, { outcome: 'JOB_OUTCOME_COMPLETED', result: bytes(length) }, 'results');
        assert.equal(job.state, 'JOB_STATE_COMPLETED');
        lengths.push(job.result?.length);
      }
      return lengths;
    }),
  ),
  claim(
    'JobReport.progress',
    'up to 4,096 bytes of JSON',
    limits({ max: 4_096 }, (rpc, n) => running(rpc, { progress: json(n) })),
  ),
  claim(
    'JobReport.value',
    'up to 512 KiB',
    limits({ max: 512 * kib }, (rpc, n) => running(rpc, { value: bytes(n) })),
  ),
  claim(
    'PollJobsRequest.worker_id',
    '1 to 200 bytes',
    limits({ min: 1, max: 200 }, (rpc, n) => poll(rpc, { workerId: text(n) })),
  ),
  claim(
    'PollJobsRequest.reports',
    'Up to 1,000 reports.',
    limits({ max: 1_000 }, (rpc, n) =>
      poll(rpc, {
        requestId: 2,
        reports: absentJobs(n).map((job) => ({ ...job, leaseRequestId: 1, outcome: 'JOB_OUTCOME_RUNNING' })),
      }),
    ),
  ),
  claim(
    'PollJobsRequest.max_jobs',
    'up to 1,000',
    limits({ max: 1_000 }, (rpc, maxJobs) => poll(rpc, { maxJobs })),
  ),
  claim(
    'PollJobsRequest.max_jobs',
    'Default: 0.',
    gives([], async (rpc) => (await poll(rpc, { queue: 'jobs' })).jobs),
  ),
  claim(
    'PollJobsRequest.max_wait',
    'Values above 30 s are reduced to 30 s. Default: 0',
    waits(
      [
        [undefined, 0],
        [120_000, 30_000],
      ],
      (rpc, maxWait) => poll(rpc, { maxJobs: 1, maxWait }),
    ),
  ),
  claim(
    'PollJobsRequest.linger_ms',
    'Values above 1,000 are reduced to 1,000. Default: 0.',
    async (rpc, { gateway, assertLasts }) => {
      for (const [lingerMs, expectedMs] of [
        [0, 0],
        [60_000, 1_000],
      ]) {
        const worker = { queue: 'drained', workerId: unique(), maxJobs: 1 };
        await publish(gateway, {}, { topic: 'drained' });
        const [{ offset }] = (await poll(rpc, { ...worker, maxWait: duration(30_000) })).jobs;
        const reports = [{ offset, leaseRequestId: 1, outcome: 'JOB_OUTCOME_COMPLETED' }];
        await assertLasts(expectedMs, () => poll(rpc, { ...worker, requestId: 2, reports, lingerMs }));
      }
    },
  ),
  claim(
    'PollQueuesRequest.polls',
    'Up to 250 polls',
    limits({ max: 250 }, (rpc, n) =>
      rpc.PollQueues({
        coordinatorId: 1,
        polls: times(n, () => ({ queue: 'empty', workerId: unique(), requestId: 1 })),
      }),
    ),
  ),
  claim(
    'ListJobsRequest.state',
    'Default: all unfinished ones.',
    gives(['JOB_STATE_DELAYED', 'JOB_STATE_RUNNING', 'JOB_STATE_WAITING'], async (rpc) => {
      const states = (await rpc.ListJobs({ queue: 'jobs' })).jobs.map(({ state }) => state);
      return [...new Set(states)].filter((state) => state !== 'JOB_STATE_DEAD').sort();
    }),
  ),
  claim(
    'ListJobsRequest.start',
    'Default: the start of partition 0 or, for COMPLETED, the newest job.',
    gives([0, 3], (rpc) =>
      Promise.all(
        [{ queue: 'jobs' }, { queue: 'drained', state: 'JOB_STATE_COMPLETED' }].map(
          async (fields) => (await rpc.ListJobs(fields)).jobs[0].offset,
        ),
      ),
    ),
  ),
  claim(
    'ListJobsRequest.limit',
    'Default: 100.',
    gives(100, async (rpc) => (await rpc.ListJobs({ queue: 'jobs' })).jobs.length),
  ),
  claim(
    'ListJobsRequest.limit',
    'Maximum: 1,000; more fails with INVALID_REQUEST.',
    limits({ max: 1_000 }, (rpc, limit) => rpc.ListJobs({ queue: 'empty', limit })),
  ),
  claim(
    'PollJobsRequest.request_id',
    'A number above 0',
    limits({ min: 1 }, (rpc, requestId) => poll(rpc, { requestId })),
  ),
  claim(
    'Wait.await_jobs',
    'It waits for up to 30 s, whatever its max_wait.',
    async (rpc, { assertLasts, roundTrips, fleet }) => {
      const sessionId = unique();
      const maxWait = duration(20_000);
      await assertLasts(20_000, () => shareWaits(rpc, { sessionId, waits: [awaitWait(1, duration(1))] }, { maxWait }));
      const next = shareWaits(rpc, { sessionId, sequence: 2 }, { maxWait: duration(30_000) });
      await roundTrips();
      fleet.clock.advance(10_000);
      assert.equal((await next).ended.length, 1);
    },
  ),
  claim(
    'RetryJobsRequest.jobs',
    '1 to 1,000 jobs',
    limits({ min: 1, max: 1_000 }, (rpc, n) => rpc.RetryJobs({ queue: 'empty', jobs: absentJobs(n) })),
  ),
  claim(
    'DiscardJobsRequest.jobs',
    '1 to 1,000 jobs',
    limits({ min: 1, max: 1_000 }, (rpc, n) => rpc.DiscardJobs({ queue: 'empty', jobs: absentJobs(n) })),
  ),
  claim(
    'DiscardJobsRequest.jobs_unless_running',
    '1 to 1,000 jobs',
    limits({ min: 1, max: 1_000 }, (rpc, n) => rpc.DiscardJobs({ queue: 'empty', jobsUnlessRunning: absentJobs(n) })),
  ),
  claim(
    'AwaitJobsRequest.jobs',
    'Up to 1,000 jobs.',
    limits({ max: 1_000 }, (rpc, n) => rpc.AwaitJobs({ queue: 'empty', jobs: absentJobs(n) })),
  ),
  claim(
    'AwaitJobsRequest.max_wait',
    'Values above 30 s are reduced to 30 s. Default: 0.',
    waits(
      [
        [undefined, 0],
        [120_000, 30_000],
      ],
      (rpc, maxWait) => rpc.AwaitJobs({ queue: 'delayed', jobs: [{}], maxWait }, patiently()),
    ),
  ),
  claim('DrainQueueRequest.ends', "Default: each partition's current end.", async (rpc, { gateway }) => {
    await publish(gateway, {}, { topic: 'drained' });
    for (const [ends, count] of [
      [[0], 1],
      [[], 0],
    ]) {
      await rpc.DrainQueue({ queue: 'drained', ends });
      assert.equal((await rpc.ListJobs({ queue: 'drained' })).jobs.length, count);
    }
  }),
  claim(
    'EraseJobsResponse.fraction',
    'from 0 to 1',
    gives(1, async (rpc) => (await eraseJobs(rpc, { subjects: ['ann'] })).fraction),
  ),
  ...Object.entries({ subjects: ['subjects', text], keys: ['keys', bytes], key_prefixes: ['keyPrefixes', bytes] }).map(
    ([field, [name, make]]) =>
      claim(
        `ErasureSelector.${field}`,
        '1 to 1,024 bytes',
        limits({ min: 1, max: 1_024 }, (rpc, n) => eraseJobs(rpc, { [name]: [make(n)] })),
      ),
  ),
  claim(
    'JobSchedule.id',
    '1 to 150 bytes.',
    limits({ min: 1, max: 150 }, (rpc, n) => schedule(rpc, { id: text(n) })),
  ),
  claim(
    'JobSchedule.time_zone',
    'Default: UTC.',
    gives('01-01T00:00:00.000Z', async (rpc) => {
      await schedule(rpc, {});
      const { nextTime } = (await rpc.ListSchedules({ queue: 'scheduled' })).schedules.find(
        ({ id }) => id === 'yearly',
      );
      return new Date(msOf(nextTime)).toISOString().slice(5);
    }),
  ),
  claim(
    'JobSchedule.every',
    'from 100 ms to 366 days',
    limits({ min: 100, max: 366 * dayMs }, (rpc, ms) => schedule(rpc, { id: 'often', cron: '', every: duration(ms) })),
  ),
  claim(
    'JobSchedule.record',
    'up to 64 KiB',
    limits({ max: 64 * kib - 10, step: 11 }, (rpc, n) => schedule(rpc, { record: { value: bytes(n) } })),
  ),
  claim(
    'WaitCall.session_id',
    '1 to 200 characters',
    limits({ min: 1, max: 200 }, (rpc, n) => shareWaits(rpc, { sessionId: text(n) })),
  ),
  claim(
    'WaitCall.waits',
    'Up to 100 waits that begin.',
    limits({ max: 100 }, (rpc, n) => shareWaits(rpc, { waits: times(n, (index) => awaitWait(index + 1)) })),
  ),
  claim(
    'WaitCall.cancelled_ids',
    'Up to 100 waits',
    limits({ max: 100 }, (rpc, n) => shareWaits(rpc, { cancelledIds: times(n, (index) => index + 1) })),
  ),
  claim(
    'ShareWaitsRequest.max_wait',
    'Values above 30 s are reduced to 30 s. Default: 0.',
    waits(
      [
        [undefined, 0],
        [120_000, 30_000],
      ],
      (rpc, maxWait) => shareWaits(rpc, { waits: [pollWait(1, duration(600_000))] }, { maxWait }),
    ),
  ),
  claim('ShareWaitsResponse.ended', 'Up to 100 waits', async (rpc, { gateway, roundTrips }) => {
    const [{ offset }] = (await publish(gateway, { delay: duration(dayMs) }, { topic: 'delayed' })).receipts;
    const request = { queue: 'delayed', jobs: [{ offset }] };
    const awaitJobs = definitions.AwaitJobs.requestSerialize(request);
    const waits = times(101, (index) => ({ id: index + 1, awaitJobs }));
    const sessionId = unique();
    const endedIn = async (sequence, waits) => (await shareWaits(rpc, { sessionId, sequence, waits })).ended.length;
    assert.deepEqual([await endedIn(1, waits.slice(0, 100)), await endedIn(2, waits.slice(100))], [0, 0]);
    await gateway.CancelJob({ queue: 'delayed', ref: `0:${offset}` });
    await rpc.AwaitJobs(request);
    await roundTrips();
    assert.deepEqual([await endedIn(3), await endedIn(4)], [100, 1]);
  }),
  claim(
    'Wait.poll_jobs',
    'It waits for up to an hour, whatever its max_wait.',
    async (rpc, { fleet: { clock }, roundTrips }) => {
      const sessionId = unique();
      const startMs = clock.monotonicMs();
      const call = (sequence, waits) => shareWaits(rpc, { sessionId, sequence, waits }, { maxWait: duration(30_000) });
      // A call responds when the next one arrives, so one of them keeps the session open while the clock advances.
      let waiting = call(1, [pollWait(1, duration(1))]);
      await roundTrips();
      let advancedMs = 0;
      for (let sequence = 2; ; sequence++) {
        const next = call(sequence);
        const { ended } = await waiting;
        waiting = next;
        if (ended.length > 0) {
          assert.ok(ended[0].response !== undefined, 'the wait has failed');
          await Promise.all([waiting, shareWaits(rpc, { sessionId, sequence: sequence + 1 })]);
          break;
        }
        assert.ok(advancedMs <= 3_660_000, 'it still waits after an hour');
        clock.advance(20_000);
        advancedMs += 20_000;
      }
      assert.ok(clock.monotonicMs() - startMs >= 3_600_000, `it ended after ${advancedMs} ms`);
    },
  ),
];

function eraseJobs(rpc, selector) {
  return rpc.EraseJobs({ queue: 'empty', selector, validateOnly: true });
}
