/** Connects a `WorkerLoop` to the cluster and the handler. */
import { DomainError } from '@fleetmq/shared';
import type { ProducerDeps } from '../producer/deps.ts';
import type { Producer } from '../producer/producer.ts';
import { LeaseLostError } from './job.ts';
import { JobWriter } from './job-writes.ts';
import { type LeasedJob, newWorkerId, PollCalls, type PollCallsOptions } from './poll-calls.ts';
import { jobRunner, type Task } from './run-job.ts';
import { SuspectGuard } from './suspects.ts';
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
  const writer = new JobWriter({ ...settings, queue, serde: task.serdes.chunk }, deps);
  const workerPorts: WorkerPorts<LeasedJob> = {
    clock: ports.clock,
    timers: ports.timers,
    later,
    poll: pollerOf({ ...deps, queue, workerId: newWorkerId(deps), signal, onOutage: onError }),
    run: jobRunner(task, ports, settings, writer),
    onLost: lossReporter(onError),
    onEnd,
  };
  return new WorkerLoop(concurrency, workerPorts, prefetch);
}

/** Returns the function that sends one queue's requests. */
export function pollerOf(options: PollCallsOptions): WorkerPorts<LeasedJob>['poll'] {
  const { clock, timers } = options.metadata.ports;
  const calls = new PollCalls(options);
  const guard = new SuspectGuard((poll) => calls.poll(poll), { clock, timers, signal: options.signal });
  return (poll) => guard.poll(poll);
}

export function lossReporter(onError: WorkerSettings['onError']): WorkerPorts<LeasedJob>['onLost'] {
  return (job, why) => {
    if (why === 'cancelled') return new DomainError('CANCELLED', 'the job was cancelled');
    const error = new LeaseLostError(job.queue, job, lossTexts[why]);
    onError(error);
    return error;
  };
}
