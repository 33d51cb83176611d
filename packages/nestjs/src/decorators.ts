/** The decorators, for TypeScript's `experimentalDecorators`. They only label classes and parameters. */
import type { Job, RunningJob, WorkOptions } from '@fleetmq/client/node';
import { Inject } from '@nestjs/common';
import { check, checkQueueName, isObject } from './options.ts';

/** The methods of a `@Processor` class. The optional ones receive the events of `worker.on`. */
export interface JobProcessor<Value = unknown, Key = string, Chunk = string | Uint8Array> {
  /** The handler, as for `queue.work`. */
  process(job: RunningJob<Key, Value, Chunk>): unknown;
  onActive?(job: Job<Key, Value>): unknown;
  onCompleted?(job: Job<Key, Value>, result: unknown): unknown;
  onFailed?(job: Job<Key, Value>, error: unknown): unknown;
  /** Without this method, a dead job is logged. */
  onDead?(job: Job<Key, Value>, error: unknown): unknown;
}

export interface ProcessorLabel {
  readonly queue: string;
  readonly options: WorkOptions;
}

const labelKey = Symbol.for('fleetmq.processor');

/** Makes a provider the handler of a registered queue. The options are those of `queue.work`. */
export function Processor(queue: string, options: WorkOptions = {}): ClassDecorator {
  checkQueueName('@Processor()', queue);
  check(isObject(options), 'the second argument of @Processor()', 'an object', options);
  return (type) => {
    Object.defineProperty(type, labelKey, { value: { queue, options } });
  };
}

/** Returns what `@Processor` was given for a class, or for its base class. */
export function labelOf(type: unknown): ProcessorLabel | undefined {
  return typeof type === 'function' ? Reflect.get(type, labelKey) : undefined;
}

/** Injects a registered queue, as a `Queue` of the client. */
export function InjectQueue(name: string): PropertyDecorator & ParameterDecorator {
  checkQueueName('@InjectQueue()', name);
  return Inject(queueToken(name));
}

/** The injection token of a queue, for `inject`, `app.get` and `overrideProvider`. Nest prints it if the queue is missing. */
export function queueToken(name: string): string {
  return `FleetMQModule.registerQueue('${name}')`;
}
