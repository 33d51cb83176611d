/** Connects a `WorkerLoop` to the cluster and the handler. */
import { DomainError } from '@fleetmq/shared';
import type { ProducerDeps } from '../producer/deps.ts';
import type { Producer } from '../producer/producer.ts';
import { LeaseLostError } from './job.ts';
import { JobWriter } from './job-writes.ts';
import { type LeasedJob, PollCalls } from './poll-calls.ts';
import { jobRunner, type Task } from './run-job.ts';
import { WorkerLoop, type WorkerPorts } from './worker-loop.ts';

export type WorkerSettings = Parameters<typeof jobRunner>[2] & {
  readonly concurrency: number;
  readonly prefetch: number;
  readonly producerClass: typeof Producer;
  /** Cancels all calls. */
  readonly signal: AbortSignal;
  readonly onEnd: (cause?: DomainError) => void;
};

const lossTexts = {
  refused: 'is no longer held by this worker',
  expired: 'ran out because the cluster was unreachable or the event loop was blocked',
};

export function startWorker(task: Task, settings: WorkerSettings, deps: ProducerDeps): WorkerLoop<LeasedJob> {
  const { queue } = task;
  const { concurrency, prefetch, signal, onError, onEnd } = settings;
  const { ports, later } = deps;
  const calls = new PollCalls({ ...deps, queue, signal, onOutage: onError });
  const writer = new JobWriter({ ...settings, queue, serde: task.serdes.chunk }, deps);
  const workerPorts: WorkerPorts<LeasedJob> = {
    clock: ports.clock,
    timers: ports.timers,
    later,
    poll: (request) => calls.poll(request),
    run: jobRunner(task, ports, settings, writer),
    onLost: lossReporter(onError),
    onEnd,
  };
  return new WorkerLoop(concurrency, workerPorts, prefetch);
}

export function lossReporter(onError: WorkerSettings['onError']): WorkerPorts<LeasedJob>['onLost'] {
  return (job, why) => {
    if (why === 'cancelled') return new DomainError('CANCELLED', 'the job was cancelled');
    const error = new LeaseLostError(job.queue, job, lossTexts[why]);
    onError(error);
    return error;
  };
}
