/** Evaluates expressions in a child process, which has a deadline and a heap limit. */
import type { Logger, Timers } from '@fleetmq/shared';
import { JobProcess } from '@fleetmq/shared/runtime/job-process';
import { limitExceeded } from './aggregates.ts';
import { ExpressionError } from './expression-error.ts';
import type { ChildJobs, Evaluator, Jobs } from './jobs.ts';

export interface ProcessEvaluatorOptions {
  /** How long one job may run. Jobs end after a much shorter time slice, so only a single slow record reaches this. */
  readonly deadlineMs: number;
  readonly heapBytes: number;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class ProcessEvaluator implements Evaluator, Disposable {
  readonly #process: JobProcess<ChildJobs>;

  constructor(options: ProcessEvaluatorOptions) {
    const excesses = {
      time: `ran for more than ${options.deadlineMs} ms on one record (see query.evaluation-ms)`,
      memory: `needed more than ${options.heapBytes} bytes of memory (see query.heap-bytes)`,
    };
    this.#process = new JobProcess({
      ...options,
      name: 'query evaluator',
      owner: 'gateway',
      entry: new URL('./child.ts', import.meta.url),
      onAborted: (excess) => limitExceeded(`an expression ${excesses[excess]}: simplify it`),
    });
  }

  /** The number of jobs that overran their deadline or crashed the child. */
  get abortedJobs(): number {
    return this.#process.abortedJobs;
  }

  /** The child's process ID, while there is one. */
  get pid(): number | undefined {
    return this.#process.pid;
  }

  async run<Name extends keyof Jobs>(name: Name, input: Jobs[Name]['input']): Promise<Jobs[Name]['result']> {
    const { result, invalid } = await this.#process.run<keyof Jobs>(name, input);
    if (invalid !== undefined) throw new ExpressionError(invalid, invalid, invalid.reason);
    return result as Jobs[Name]['result'];
  }

  [Symbol.dispose](): void {
    this.#process[Symbol.dispose]();
  }
}
