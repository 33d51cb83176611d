/** Connects a `WorkerLoop` to the cluster and the handler. */
import { DomainError } from '@fleetmq/shared';
import type { ProducerDeps } from '../producer/deps.ts';
import { LeaseLostError } from './job.ts';
import { type LeasedJob, PollCalls } from './poll-calls.ts';
import { jobRunner, type Task } from './run-job.ts';
import { WorkerLoop, type WorkerPorts } from './worker-loop.ts';

type WorkerSettings = Parameters<typeof jobRunner>[2] & {
  readonly concurrency: number;
  readonly prefetch: number;
  /** Cancels all calls. */
  readonly signal: AbortSignal;
  readonly onEnd: (cause?: DomainError) => void;
};

const lossTexts = {
  refused: 'is no longer held by this worker',
  expired: 'ran out because the cluster was unreachable or the event loop was blocked',
};

export function startWorker(
  task: Task,
  settings: WorkerSettings,
  deps: Pick<ProducerDeps, 'metadata' | 'clientId' | 'ports' | 'later'>,
): WorkerLoop<LeasedJob> {
  const { queue } = task;
  const { concurrency, prefetch, signal, onError, onEnd } = settings;
  const { ports, later } = deps;
  const calls = new PollCalls({ ...deps, queue, signal, onOutage: onError });
  const workerPorts: WorkerPorts<LeasedJob> = {
    clock: ports.clock,
    timers: ports.timers,
    later,
    poll: (request) => calls.poll(request),
    run: jobRunner(task, ports, settings),
    onLost(job, why) {
      if (why === 'cancelled') return new DomainError('CANCELLED', 'the job was cancelled');
      const error = new LeaseLostError(queue, job, lossTexts[why]);
      onError(error);
      return error;
    },
    onEnd,
  };
  return new WorkerLoop(concurrency, workerPorts, prefetch);
}
