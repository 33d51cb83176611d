/** Controls a client process. Each load has its own, so that it inherits no heap, compiled code or connections. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { DriverSpec } from './client/driver.ts';
import type { Burst, KeyedJob } from './client/keyed.ts';
import type { LatencyJob } from './client/latency.ts';
import type { ClientAnswer, ClientRequest, ClientResult } from './client/main.ts';
import type { Offer, Period, SteadyJob } from './client/steady.ts';
import type { ThroughputJob } from './client/throughput.ts';
import type { Workload } from './workload.ts';

const program = fileURLToPath(new URL('./client/main.ts', import.meta.url));
/** The timeout of one step. A client that hangs is killed, and its case fails. */
const stepTimeoutMs = 120_000;

export class ClientProcess implements AsyncDisposable {
  readonly pid: number;
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.pid = child.pid ?? 0;
  }

  static async open(spec: DriverSpec): Promise<ClientProcess> {
    const client = new ClientProcess(fork(program, { execArgv: ['--disable-warning=ExperimentalWarning'] }));
    try {
      await client.#ask({ step: 'open', spec });
      return client;
    } catch (error) {
      await client[Symbol.asyncDispose]();
      throw error;
    }
  }

  async createTopic(topic: string, workload: Workload): Promise<void> {
    await this.#ask({ step: 'create', topic, workload });
  }

  async deleteTopic(topic: string, workload: Workload): Promise<void> {
    await this.#ask({ step: 'delete', topic, workload });
  }

  /** Resolves with the elapsed seconds. */
  async produce(job: ThroughputJob): Promise<number> {
    return (await this.#ask({ step: 'produce', job })) as number;
  }

  /** Resolves with the elapsed seconds. */
  async consume(job: ThroughputJob): Promise<number> {
    return (await this.#ask({ step: 'consume', job })) as number;
  }

  /** Resolves with each record's latency in microseconds. */
  async latency(job: LatencyJob): Promise<number[]> {
    return (await this.#ask({ step: 'latency', job })) as number[];
  }

  async openKeyed(job: KeyedJob): Promise<void> {
    await this.#ask({ step: 'open-keyed', job });
  }

  async keyed(burst: Burst): Promise<Burst> {
    return (await this.#ask({ step: 'keyed', burst })) as Burst;
  }

  async openSteady(job: SteadyJob): Promise<void> {
    await this.#ask({ step: 'open-steady', job });
  }

  /** Resolves as soon as the load has started. Call `nextPeriod` once for each of its periods. */
  async offer(offer: Offer): Promise<void> {
    await this.#ask({ step: 'offer', offer });
  }

  async nextPeriod(periodSeconds: number): Promise<Period> {
    return (await this.#ask({ step: 'next-period' }, periodSeconds * 1000 + stepTimeoutMs)) as Period;
  }

  async close(): Promise<void> {
    await this.#ask({ step: 'close' });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, 'exit');
    this.#child.kill('SIGKILL');
    await ended;
  }

  async #ask(request: ClientRequest, timeoutMs = stepTimeoutMs): Promise<ClientResult> {
    const { promise, resolve, reject } = Promise.withResolvers<ClientAnswer>();
    const onEnd = (): void => reject(new Error(`the client ended during ${request.step}`));
    const timer = setTimeout(() => reject(new Error(`${request.step} took over ${timeoutMs} ms`)), timeoutMs);
    this.#child.once('message', resolve);
    this.#child.once('exit', onEnd);
    try {
      this.#child.send(request);
      const answer = await promise;
      if ('error' in answer) throw new Error(answer.error);
      return answer.result;
    } finally {
      clearTimeout(timer);
      this.#child.off('message', resolve);
      this.#child.off('exit', onEnd);
    }
  }
}
