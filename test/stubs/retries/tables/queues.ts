/** The calls of job queues. */
import { createTopic, partitionOf, type Row, type Trial } from '../testing/rows.ts';

const config = { 'cleanup.policy': 'queue', 'queue.results.ms': '3600000', 'queue.backoff.ms': '600000' };
const schedule = { id: 'daily', every: { seconds: 86_400 }, record: { value: Buffer.from('v') } };
const firstJob = { partition: 0, offset: 0 };

/** The queue has three waiting jobs. `arrange` returns the request without the queue's name. */
function onQueue(arrange: (rpc, queue: string) => Promise<Trial> | Trial): Row['prepare'] {
  return async ({ rpc }, queue) => {
    await createTopic(rpc, queue, ['a', 'b', 'c'], config);
    async function state(): Promise<unknown> {
      const { jobs } = await rpc.ListJobs({ queue });
      const { schedules } = await rpc.ListSchedules({ queue });
      return [jobs.map(({ offset, state, attempt }) => [offset, state, attempt]), schedules];
    }
    const trial = await arrange(rpc, queue);
    return { state, ...trial, request: { queue, ...trial.request } };
  };
}

function pollOf(requestId: number, outcome?: string, offset = 0): object {
  const reports = outcome ? [{ offset, outcome, leaseRequestId: requestId - 1 }] : [];
  return { workerId: 'worker', requestId, maxJobs: 1, maxWait: { seconds: 30 }, reports };
}

export const rows: Row[] = [
  {
    method: 'QueueService.PollJobs',
    variant: 'that fails one job and leases the next',
    varying: ['refusedReports', 'waited'],
    prepare: onQueue(async (rpc, queue) => {
      await rpc.PollJobs({ queue, ...pollOf(1) });
      await rpc.ListJobs({ queue });
      return {
        request: pollOf(2, 'JOB_OUTCOME_FAILED'),
        resume: async () => (await rpc.PollJobs({ queue, ...pollOf(3, 'JOB_OUTCOME_COMPLETED', 1) })).refusedReports,
      };
    }),
  },
  {
    method: 'QueueService.PollQueues',
    variant: 'that fails one job and leases the next',
    varying: ['refusedReports'],
    isLossReported: true,
    async prepare(cluster, queue) {
      const { rpc } = cluster;
      const { state } = await onQueue(() => ({ request: {} }))(cluster, queue);
      const { coordinatorId } = await rpc.PollJobs({ queue, ...pollOf(1) });
      await rpc.ListJobs({ queue });
      return {
        request: { coordinatorId, polls: [{ queue, ...pollOf(2, 'JOB_OUTCOME_FAILED') }] },
        state,
        resume: async () => (await rpc.PollJobs({ queue, ...pollOf(3, 'JOB_OUTCOME_COMPLETED', 1) })).refusedReports,
      };
    },
  },
  {
    method: 'MessageService.Work',
    variant: 'of a new worker',
    needs: 'cursor',
    upstream: ['PollJobs'],
    prepare: onQueue(async (rpc, queue) => ({
      request: { cursor: (await rpc.Work({ queue, extend: true })).cursor },
      resume: ({ cursor }) => rpc.Work({ queue, cursor }),
    })),
  },
  {
    method: 'MessageService.Work',
    variant: 'that fails one job, completes another and leases the next',
    upstream: ['PollJobs'],
    prepare: onQueue(async (rpc, queue) => ({
      request: { cursor: (await rpc.Work({ queue, maxJobs: 2 })).cursor, failed: [{ ref: '0:0' }] },
      resume: ({ cursor }) => rpc.Work({ queue, cursor, leave: true }),
    })),
  },
  {
    method: 'MessageService.CancelJob',
    upstream: ['DiscardJobs'],
    prepare: onQueue(() => ({ request: { ref: '0:0' } })),
  },
  {
    method: 'QueueService.RetryJobs',
    varying: ['count', 'skipped'],
    prepare: onQueue(async (rpc, queue) => {
      await rpc.PollJobs({ queue, ...pollOf(1) });
      await rpc.PollJobs({ queue, ...pollOf(2, 'JOB_OUTCOME_REJECTED'), maxJobs: 0 });
      return { request: { jobs: [firstJob] } };
    }),
  },
  {
    method: 'QueueService.DiscardJobs',
    varying: ['count', 'skipped'],
    prepare: onQueue(() => ({ request: { jobs: [firstJob] } })),
  },
  { method: 'QueueService.DrainQueue', varying: ['count'], prepare: onQueue(() => ({ request: {} })) },
  {
    method: 'QueueService.EraseJobs',
    varying: ['count'],
    prepare: onQueue(() => ({ request: { selector: { keys: [Buffer.from('a')] } } })),
  },
  {
    method: 'QueueService.ForgetJobIds',
    async prepare({ rpc }, queue) {
      await createTopic(rpc, queue, [], config);
      await rpc.Publish({ topic: queue, messages: [{ text: 'a', jobId: 'id' }] });
      const { cursor } = await rpc.Work({ queue });
      await rpc.Work({ queue, cursor, leave: true });
      await rpc.DeleteRecords({ partitions: [{ topicPartition: partitionOf(queue), beforeOffset: 1 }] });
      async function state(): Promise<number> {
        await rpc.Publish({ topic: queue, messages: [{ text: 'b', jobId: 'id' }] });
        return (await rpc.ListJobs({ queue })).jobs.length;
      }
      return { request: { queue, ends: [1] }, state };
    },
  },
  { method: 'QueueService.SetSchedule', prepare: onQueue(() => ({ request: { schedule } })) },
  {
    method: 'QueueService.DeleteSchedule',
    varying: ['deleted'],
    prepare: onQueue(async (rpc, queue) => {
      await rpc.SetSchedule({ queue, schedule });
      return { request: { id: schedule.id } };
    }),
  },
  {
    method: 'QueueService.ShareWaits',
    isUnsafe: true,
    prepare: (_, sessionId) => ({
      request: { coordinatorId: 1, call: { sessionId, sequence: 1 }, maxWait: { nanos: 1e6 } },
    }),
  },
];
