/** Decides which processors run, starts and stops their workers, and never lets a worker end unnoticed. */
import { DomainError, type Worker } from '@fleetmq/client/node';
import type { ModulesContainer } from '@nestjs/core';
import { type AnyQueue, type Connection, logger } from './connection.ts';
import { queueToken } from './decorators.ts';
import { type FoundProcessor, findProcessors, instancesOf } from './discovery.ts';
import { check, isObject } from './options.ts';
import { Runner } from './runner.ts';
import { Workers } from './workers.ts';

export class Supervisor extends Workers {
  readonly #connection: Connection;
  readonly #modules: ModulesContainer;
  readonly #runners = new Map<string, Runner>();
  #stopped: Promise<unknown> | undefined;

  constructor(connection: Connection, modules: ModulesContainer) {
    super();
    this.#connection = connection;
    this.#modules = modules;
  }

  override get(queue: string): Worker | undefined {
    return this.#runners.get(queue)?.worker;
  }

  /** If one worker cannot start, none is left running. */
  async start(): Promise<void> {
    if (this.#stopped !== undefined) return;
    try {
      for (const processor of findProcessors(this.#modules)) this.#run(processor);
    } catch (error) {
      await this.stop();
      await this.#connection.close();
      throw error;
    }
  }

  async stop(): Promise<void> {
    this.#stopped ??= Promise.all(Array.from(this.#runners.values(), (runner) => runner.close()));
    await this.#stopped;
  }

  #run(processor: FoundProcessor): void {
    const { queue: name } = processor;
    const { workers = true } = this.#connection.options;
    const choice = typeof workers === 'function' ? workers(name) : workers;
    const isValid = typeof choice === 'boolean' || (isObject(choice) && !('then' in choice));
    check(isValid, `the result of workers('${name}')`, 'a boolean or options', choice);
    if (choice === false || this.#runners.has(name)) return;
    const [queue] = instancesOf(this.#modules, queueToken(name)) as AnyQueue[];
    if (queue === undefined) {
      throw new DomainError('INVALID_CONFIG', `${processor.name} needs its queue: import ${queueToken(name)}`);
    }
    // A test has replaced the queue. The method may exist on an automatic mock, but the name is not a string there.
    if (typeof queue.work !== 'function' || typeof queue.name !== 'string') return;
    const overrides = Object.entries(choice).filter(([, value]) => value !== undefined);
    const runner = new Runner(processor, queue, { ...processor.options, ...Object.fromEntries(overrides) });
    this.#runners.set(name, runner);
    // What this handler throws is deliberately left unhandled.
    void runner.worker.done.catch((error: DomainError) => this.#onFatalError(error, name));
  }

  async #onFatalError(error: DomainError, queue: string): Promise<void> {
    logger.error(error.message);
    // The process is ending anyway, and other handlers should still finish.
    if (this.#stopped !== undefined) return;
    const { onFatalError } = this.#connection.options;
    if (onFatalError === undefined) throw error;
    await onFatalError(error, queue);
  }
}
