/**
 * Runs jobs that users define, such as expressions, in a child process, one at a time and in order of arrival. A worker
 * thread would not be enough: an allocation that exceeds its heap limit can abort the whole process.
 *
 * The child starts with the first job and is stopped when it has been idle for a while. A job that overruns its deadline
 * or crashes the child fails alone, and the next job starts a new child. If memory runs out, the child is killed rather than
 * the service.
 */

import { type ChildProcess, type ForkOptions, fork } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { createContext, Script } from 'node:vm';
import {
  afterRunning,
  type Clock,
  DomainError,
  type ErrorName,
  isDomainError,
  LimitExceeded,
  type Logger,
  Semaphore,
  shortages,
  type Timer,
  type Timers,
} from '@fleetmq/shared';
import { collect, externalBytes } from './host/collector.ts';
import { detectedMemoryLimit, statedMemoryLimit } from './host/host-memory.ts';
import { MemoryGuard } from './host/memory-guard.ts';
import { allocatorEnvironment, formatMemoryLimit, memoryLimitBytes, semiSpaceFlag } from './host/memory-limit.ts';
import { noteShortage, notingShortage } from './host/shortage-log.ts';
import { nodeClock } from './ports/node-clock.ts';

/** The input and the result of each kind of job. Both are plain data. */
export type JobTable<Jobs> = { readonly [Name in keyof Jobs]: { readonly input: unknown; readonly result: unknown } };

export interface JobProcessOptions {
  /** What messages call the child, such as "query evaluator", and the service that it belongs to. */
  readonly name: string;
  readonly owner: string;
  /** The module that calls `serveJobs`. */
  readonly entry: URL;
  /** How long one job may run. */
  readonly deadlineMs: number;
  readonly heapBytes: number;
  /** Returns the error of a job that overran its deadline or crashed the child. */
  readonly onAborted: (excess: 'time' | 'memory') => DomainError;
  /** Whether clients should retry a job whose child was killed for lack of memory. Default: false. */
  readonly isKillRetriable?: boolean;
  /** Default: Node's. */
  readonly clock?: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

interface JobMessage {
  readonly name: PropertyKey;
  readonly input: unknown;
  readonly deadlineMs: number;
}

type Reply =
  | { readonly kind: 'ready' }
  | { readonly kind: 'done'; readonly result: unknown }
  | { readonly kind: 'failed'; readonly code: ErrorName; readonly message: string; readonly retriable: boolean };

/** Each reply comes with the CPU time that the child has used so far. */
type TimedReply = Reply & { readonly cpuMs: number };

type Outcome = Reply | { readonly kind: 'overdue' } | { readonly kind: 'exited'; readonly cause: string };

const startMs = 30_000;
const idleMs = 60_000;
/** A job that got less than this share of its deadline as CPU time is not at fault, so its deadline starts again. */
const starvedShare = 0.2;
const deadlinesMax = 4;
/** Only a job with a large batch leaves this much garbage. */
const largeJobBytes = 12 * 2 ** 20;
const detectedLimit = detectedMemoryLimit();
/** Created with the first child, when the service has read its configuration. */
let memoryGuard: MemoryGuard | undefined;

export class JobProcess<Jobs extends JobTable<Jobs>> implements Disposable {
  /** The number of jobs that overran their deadline or crashed the child. */
  abortedJobs = 0;
  readonly #options: JobProcessOptions;
  readonly #jobs = new Semaphore(1);
  #child: ChildProcess | undefined;
  #childCpuMs = 0;
  #onOutcome: ((outcome: Outcome) => void) | undefined;
  #idleTimer: Timer | undefined;
  #isDisposed = false;

  constructor(options: JobProcessOptions) {
    this.#options = options;
  }

  /** The child's process ID, while there is one. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  run<Name extends keyof Jobs>(name: Name, input: Jobs[Name]['input']): Promise<Jobs[Name]['result']> {
    return this.#jobs.run(() => this.#execute({ name, input, deadlineMs: this.#options.deadlineMs }));
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#stop();
    this.#onOutcome?.({ kind: 'exited', cause: 'shutdown' });
  }

  async #execute(job: JobMessage): Promise<unknown> {
    const isNewChild = this.#child === undefined;
    this.#idleTimer?.cancel();
    const child = this.#child ?? (await this.#start());
    // Sending fails only if the child has died, and its exit names the cause.
    child.send(job, () => undefined);
    const outcome = await this.#outcomeOf(job);
    if (outcome.kind === 'overdue' || outcome.kind === 'exited') {
      this.#stop();
      this.#assertOpen();
      // An earlier job may have filled the heap, or something else may have killed the child.
      if (outcome.kind === 'exited' && !isNewChild) return this.#execute(job);
      throw this.#aborted(outcome.kind === 'exited' ? outcome.cause : undefined);
    }
    if (!this.#isDisposed) this.#idleTimer = this.#options.timers.after(idleMs, () => this.#stop());
    if (outcome.kind === 'failed') throw new DomainError(outcome.code, outcome.message, outcome);
    return (outcome as Extract<Reply, { kind: 'done' }>).result;
  }

  async #outcomeOf({ deadlineMs }: JobMessage): Promise<Outcome> {
    const { name, logger } = this.#options;
    for (let deadlines = 1; ; deadlines++) {
      const outcome = await this.#nextOutcome(deadlineMs);
      if (outcome.kind !== 'overdue' || deadlines === deadlinesMax) return outcome;
      const cpuMs = cpuMsOf(this.pid) - this.#childCpuMs;
      if (cpuMs >= starvedShare * deadlineMs) return outcome;
      logger.warn({ deadlineMs }, `the ${name} is short of CPU time, so its job gets longer`);
    }
  }

  async #start(): Promise<ChildProcess> {
    this.#assertOpen();
    const { name, owner, entry, heapBytes, logger } = this.#options;
    const options: ForkOptions = {
      // Node would grow the young generation throughout a long scan.
      execArgv: [semiSpaceFlag(), `--max-old-space-size=${Math.ceil(heapBytes / 2 ** 20)}`],
      // cel-js converts between time zones by way of local time, which is exact only if that has no daylight saving.
      env: { TZ: 'UTC', NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'], ...allocatorEnvironment() },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      // The services of a local cluster have no console, so Windows would open one for the child.
      windowsHide: true,
    };
    const child = notingShortage(() => fork(entry, options));
    this.#child = child;
    memoryGuard ??= new MemoryGuard(statedMemoryLimit() ?? detectedLimit);
    memoryGuard.watch(child, () => this.#onOutcome !== undefined);
    const report = (outcome: Outcome): void => {
      if (this.#child !== child) return;
      if (outcome.kind === 'exited') this.#stop();
      this.#onOutcome?.(outcome);
    };
    child.on('message', (reply: TimedReply) => {
      if (this.#child === child) this.#childCpuMs = reply.cpuMs;
      report(reply);
    });
    child.on('error', (error) => {
      noteShortage(error);
      report({ kind: 'exited', cause: error.message });
    });
    child.on('exit', (code, signal) => report({ kind: 'exited', cause: signal ?? `exit code ${code}` }));
    const outcome = await this.#nextOutcome(startMs);
    this.#assertOpen();
    if (outcome.kind === 'ready') return child;
    this.#stop();
    const cause = outcome.kind === 'exited' ? outcome.cause : `no response in ${startMs} ms`;
    logger.error({ cause }, `the ${name} did not start`);
    if (cause === 'SIGKILL') throw this.#killed();
    throw new DomainError('NOT_AVAILABLE', `the ${owner} could not start its ${name} (${cause})`);
  }

  #nextOutcome(withinMs: number): Promise<Outcome> {
    return new Promise((resolve) => {
      const { clock = nodeClock, timers } = this.#options;
      const timer = afterRunning({ clock, timers }, withinMs, () => this.#onOutcome?.({ kind: 'overdue' }));
      this.#onOutcome = (outcome) => {
        timer.cancel();
        this.#onOutcome = undefined;
        resolve(outcome);
      };
    });
  }

  #aborted(exitCause: string | undefined): DomainError {
    const { name, onAborted, logger } = this.#options;
    this.abortedJobs++;
    logger.warn({ cause: exitCause ?? 'deadline' }, `the ${name} aborted a job`);
    if (exitCause === 'SIGKILL') return this.#killed();
    return onAborted(exitCause === undefined ? 'time' : 'memory');
  }

  /** A child that exceeds its own heap limit aborts, so SIGKILL points to the memory guard or the kernel. */
  #killed(): DomainError {
    const { name, owner, isKillRetriable: retriable = false } = this.#options;
    const limitBytes = memoryLimitBytes();
    const cause = limitBytes === undefined ? 'ran out of memory' : `reached its ${formatMemoryLimit(limitBytes)}`;
    const text = `the ${name} was killed, probably because the ${owner} ${cause}: give it more memory or less work`;
    const { setting, remedy } = shortages.memory;
    return new LimitExceeded(text, { setting, remedy, ...(retriable ? { retryAfterMs: 1_000 } : { retriable }) });
  }

  #assertOpen(): void {
    if (this.#isDisposed) throw new DomainError('SHUTTING_DOWN', `the ${this.#options.owner} is shutting down`);
  }

  #stop(): void {
    this.#idleTimer?.cancel();
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
  }
}

/** Returns infinity outside Linux, and for a process that has exited. */
function cpuMsOf(pid: number | undefined): number {
  try {
    // Fields 14 and 15 are the user and system time, in ticks of 10 ms. The name in field 2 can contain spaces.
    const fields = readFileSync(`/proc/${pid}/stat`, 'latin1')
      .replace(/^.*\) /s, '')
      .split(' ');
    return 10 * (Number(fields[11]) + Number(fields[12]));
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}

/** Makes this process the child of a JobProcess. It runs one job per message, and exits when its parent disconnects. */
export function serveJobs<Jobs extends JobTable<Jobs>>(
  run: <Name extends keyof Jobs>(name: Name, input: Jobs[Name]['input']) => Jobs[Name]['result'],
): void {
  // A job may fail for every record, and capturing the stack is most of the cost of an error.
  Error.stackTraceLimit = 0;
  const replyTo = ({ name, input }: JobMessage): Reply => {
    try {
      return { kind: 'done', result: run(name as keyof Jobs, input) };
    } catch (error) {
      const { code, message, retriable } = isDomainError(error)
        ? error
        : new DomainError('UNKNOWN_ERROR', `the ${String(name)} job failed: ${error}`);
      return { kind: 'failed', code, message, retriable };
    }
  };
  let bytesBeforeJob = externalBytes();
  const collectAfterLargeJob = (): void => {
    if (externalBytes() - bytesBeforeJob > largeJobBytes) collect(false);
    bytesBeforeJob = externalBytes();
  };
  const send = (reply: Reply): void => {
    const { user, system } = process.cpuUsage();
    const timed: TimedReply = { ...reply, cpuMs: (user + system) / 1_000 };
    process.send?.(timed, () => setImmediate(collectAfterLargeJob));
  };
  const context = createContext({ run: undefined });
  const script = new Script('run()');
  process.on('message', (job: JobMessage) => {
    context['run'] = () => replyTo(job);
    // The parent kills this process at the deadline. This timeout ends it if the parent itself has been killed.
    send(script.runInContext(context, { timeout: (deadlinesMax + 1) * job.deadlineMs }));
    context['run'] = undefined;
  });
  // Node would write the compile cache on exit, but this process is killed.
  flushCompileCache();
  send({ kind: 'ready' });
}
