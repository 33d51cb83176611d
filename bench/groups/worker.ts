/** The client, in a new process per figure. It receives its job as a message and returns a result or an error. */
import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { unreachable } from '@fleetmq/shared';
import { type ClosedLoopResult, closedLoop } from '../closed-loop.ts';
import { valuesOf } from '../workload.ts';
import type { GroupClient, GroupClientSpec, ProduceMode } from './client.ts';
import { measureRebalance, type RebalanceFigures } from './rebalance.ts';

export type GroupJob = { readonly topic: string; readonly seconds: number } & (
  | { readonly what: 'transactions'; readonly records: number }
  | { readonly what: 'commits'; readonly callers: number }
  | { readonly what: 'produce'; readonly mode: ProduceMode; readonly size: number }
  | { readonly what: 'rebalance' }
);

interface Results {
  readonly transactions: ClosedLoopResult;
  readonly commits: ClosedLoopResult;
  /** Records per second. */
  readonly produce: number;
  readonly rebalance: RebalanceFigures;
}

type Answer = { readonly result: unknown } | { readonly error: string };

const program = fileURLToPath(import.meta.url);
const jobTimeoutMs = 120_000;
const warmUpSeconds = 1;
const transactionValueSize = 100;
const warmUpRecords = 100_000;

/** Rejects if the client throws or times out. */
export async function runJob<Job extends GroupJob>(spec: GroupClientSpec, job: Job): Promise<Results[Job['what']]> {
  const child = fork(program, { execArgv: ['--disable-warning=ExperimentalWarning'] });
  const timer = setTimeout(() => child.kill('SIGKILL'), jobTimeoutMs);
  try {
    const { promise, resolve, reject } = Promise.withResolvers<Answer>();
    child.once('message', resolve);
    child.once('exit', () => reject(new Error(`the client ended during ${job.what}`)));
    child.send({ spec, job });
    const answer = await promise;
    if ('error' in answer) throw new Error(answer.error);
    return answer.result as Results[Job['what']];
  } finally {
    clearTimeout(timer);
    child.kill('SIGKILL');
  }
}

async function open(spec: GroupClientSpec): Promise<GroupClient> {
  if (spec.kind === 'fleetmq') return await (await import('./fleetmq-client.ts')).openFleetmqGroups(spec);
  return await (await import('./kafka-client.ts')).openKafkaGroups(spec.brokers, spec.modules);
}

async function perform(client: GroupClient, job: GroupJob): Promise<Results[GroupJob['what']]> {
  const { topic, seconds } = job;
  if (job.what === 'rebalance') return await measureRebalance(client, topic);
  await client.createTopic(topic, 1);
  switch (job.what) {
    case 'transactions': {
      const values = valuesOf({ size: transactionValueSize, content: 'noise' }).slice(0, job.records);
      const transact = await client.openTransactions(topic);
      return checked(await closedLoop({ callers: 1, seconds, warmUpSeconds }, () => transact(values)));
    }
    case 'commits': {
      const commit = await client.openCommits(topic);
      let offset = 0;
      return checked(await closedLoop({ callers: job.callers, seconds, warmUpSeconds }, () => commit(++offset)));
    }
    case 'produce':
      return await produceFor(client, job);
    default:
      return unreachable(job);
  }
}

/** The first round warms up and determines how many records the second one writes. */
async function produceFor(
  client: GroupClient,
  { topic, mode, size, seconds }: Extract<GroupJob, { what: 'produce' }>,
): Promise<number> {
  const values = valuesOf({ size, content: 'noise' });
  let perSecond = 0;
  let count = warmUpRecords;
  for (let round = 0; round < 2; round++) {
    const startMs = performance.now();
    await client.produce({ topic, mode, values, count });
    perSecond = (count * 1_000) / (performance.now() - startMs);
    count = Math.ceil(perSecond * seconds);
  }
  return perSecond;
}

function checked(result: ClosedLoopResult): ClosedLoopResult {
  if (result.errors > 0) throw new Error(`${result.errors} calls failed`);
  return result;
}

if (import.meta.main) {
  process.once('message', async ({ spec, job }: { spec: GroupClientSpec; job: GroupJob }) => {
    let answer: Answer;
    try {
      answer = { result: await perform(await open(spec), job) };
    } catch (error) {
      answer = { error: error instanceof Error ? (error.stack ?? error.message) : String(error) };
    }
    process.send?.(answer);
  });
  process.once('disconnect', () => process.exit());
}
