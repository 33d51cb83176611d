/** Runs one processor on a worker. Closing waits for its event methods too, because they use providers as its handler does. */
import type { DomainError, Job, Worker, WorkOptions } from '@fleetmq/client/node';
import { type AnyQueue, logger } from './connection.ts';
import type { FoundProcessor, Instance } from './discovery.ts';

/** How long closing waits for event methods, after the last job has ended. */
const eventsTimeoutMs = 10_000;

export class Runner {
  readonly worker: Worker;
  readonly #processor: FoundProcessor;
  readonly #events = new Set<Promise<unknown>>();

  constructor(processor: FoundProcessor, queue: AnyQueue, options: WorkOptions) {
    this.#processor = processor;
    const { onError = (error: DomainError) => logger.warn(error.message) } = options;
    this.worker = queue.work(async (job) => (await processor.instanceFor(job)).process(job), { ...options, onError });
    this.worker.on('active', (job) => this.#emit(job, (instance) => instance.onActive?.(job)));
    this.worker.on('completed', (job, result) => this.#emit(job, (instance) => instance.onCompleted?.(job, result)));
    this.worker.on('failed', (job, error) => this.#emit(job, (instance) => instance.onFailed?.(job, error)));
    this.worker.on('dead', (job, error) =>
      this.#emit(job, (instance) => (instance.onDead ? instance.onDead(job, error) : this.#logDead(job, error))),
    );
  }

  /** Never rejects, because Nest would skip the remaining hooks. */
  async close(): Promise<void> {
    await this.worker.close().catch((error: Error) => logger.error(error.message));
    const timeout = Promise.withResolvers<void>();
    const timer = setTimeout(() => {
      logger.error(`the event methods of ${this.#processor.name} have not finished within ${eventsTimeoutMs} ms`);
      timeout.resolve();
    }, eventsTimeoutMs);
    await Promise.race([Promise.allSettled(this.#events), timeout.promise]);
    clearTimeout(timer);
  }

  /** The worker passes a rejection to `onError`. */
  async #emit(job: Job<unknown, unknown>, call: (instance: Instance) => unknown): Promise<void> {
    const event = Promise.resolve(this.#processor.instanceFor(job)).then(call);
    this.#events.add(event);
    await event.finally(() => this.#events.delete(event));
  }

  #logDead({ partition, offset }: Job<unknown, unknown>, error: unknown): void {
    const { message = error, stack } = Object(error);
    logger.error(`job ${partition}:${offset} of queue ${this.#processor.queue} is dead: ${String(message)}`, stack);
  }
}
