/** Checks the arguments of `client.work()`, and connects a `QueuePool` to the cluster and the handler. */
import { DomainError, isTopicName } from '@fleetmq/shared';
import { checkArgument } from '../../options/call-bounds.ts';
import { checkOptions, checkValue, is } from '../../options/check-options.ts';
import type { ProducerDeps } from '../../producer/deps.ts';
import { toClientError } from '../../rpc/errors.ts';
import { sleep } from '../../rpc/retry.ts';
import { codec, defaultResultSerde, plainSerde } from '../../values/serde.ts';
import { JobWriter } from '../job-writes.ts';
import { type LeasedJob, newWorkerId } from '../poll-calls.ts';
import { jobRunner, type Task } from '../run-job.ts';
import { lossReporter, pollerOf, type WorkerSettings } from '../start-worker.ts';
import { JointPolls } from './joint-polls.ts';
import { QueueFinder } from './queue-finder.ts';
import { QueuePool } from './queue-pool.ts';

/** The arguments of `client.work()`, which are not checked yet. */
export interface PrefixTask {
  /** Stands for the queues in messages. */
  readonly queue: string;
  readonly source: object;
  readonly handler: unknown;
}

const findIntervalMs = 500;
/** An outage affects many queues at once, so the worker reports only one of them in this time. */
const outageReportMs = 10_000;

const prefixRule = is.rule(
  'the start of a queue\'s name, such as "exports.", without wildcards; for a single queue, use client.queue(name).work(handler)',
  (value) => typeof value === 'string' && value !== '' && isTopicName(`${value}x`),
);
const codecRule = is.objectWith('a codec, which has encode and decode', 'encode', 'decode');
const sourceRules = { queuePrefix: prefixRule, key: codecRule, value: codecRule, result: codecRule, chunk: codecRule };
const hints = {
  producer: 'a worker adds no jobs, so pass it to client.queue()',
  concurrency: 'pass it in the third argument',
};

/** Throws INVALID_CONFIG or INVALID_REQUEST for an invalid argument. */
export function startPrefixWorker(
  given: PrefixTask,
  settings: WorkerSettings,
  deps: ProducerDeps,
): QueuePool<LeasedJob> {
  const { prefix, task } = checkTask(given, settings);
  const { concurrency, signal, onError, onEnd } = settings;
  const { ports, later } = deps;
  const { clock, timers } = ports;
  const name = `the worker of queue ${task.queue}`;
  const workerId = newWorkerId(deps);
  const jointPolls = new JointPolls(deps, signal);
  const finder = new QueueFinder(prefix, deps);
  const writer = new JobWriter({ ...settings, queue: task.queue, serde: task.serdes.chunk }, deps);
  let quietUntilMs = Number.NEGATIVE_INFINITY;
  const onOutage = (error: DomainError): void => {
    if (clock.monotonicMs() < quietUntilMs) return;
    quietUntilMs = clock.monotonicMs() + outageReportMs;
    onError(error);
  };
  const pool = new QueuePool<LeasedJob>(name, concurrency, {
    clock,
    timers,
    later,
    connect: (queue, ending) => pollerOf({ ...deps, queue, workerId, jointPolls, signal: ending, onOutage }),
    run: jobRunner(task, ports, settings, writer),
    onLost: lossReporter(onError),
    onDeleted: () => finder.invalidate(),
    onError,
    onEnd,
  });
  const onFindFailed = (thrown: unknown): undefined => {
    const error = toClientError(thrown);
    if (!error.retriable || signal.aborted) throw error;
    const text = `${name} keeps trying to list the queues: ${error.message}`;
    onOutage(new DomainError(error.code, text, { retriable: true, cause: error }));
  };
  const keepFinding = async (): Promise<void> => {
    for (;;) {
      const names = await finder.find(signal).catch(onFindFailed);
      if (names !== undefined) pool.onListed(names);
      pool.tick();
      await sleep(findIntervalMs, timers, signal);
    }
  };
  keepFinding().catch((thrown: unknown) => pool.end(toClientError(thrown)));
  return pool;
}

function checkTask(
  { queue, source, handler }: PrefixTask,
  { prefetch }: WorkerSettings,
): { prefix: string; task: Task } {
  const given = source as { readonly queuePrefix: string } & Partial<Task['serdes']>;
  checkValue('the queuePrefix in the first argument of work()', given.queuePrefix, prefixRule);
  const { queuePrefix, ...codecs } = checkOptions('the first argument of work()', given, sourceRules, { hints });
  checkArgument('handler', handler, is.function);
  if (prefetch > 0) {
    const text =
      "work() does not accept prefetch with a queuePrefix, because prefetched jobs would delay other queues' jobs";
    throw new DomainError('INVALID_CONFIG', `${text}: raise concurrency instead`);
  }
  const serdes = { key: codec.string, value: plainSerde, result: defaultResultSerde, chunk: plainSerde, ...codecs };
  return { prefix: queuePrefix, task: { queue, serdes, handler } as Task };
}
