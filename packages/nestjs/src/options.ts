/** The module's options. The client checks those that are passed on to it. */
import { inspect } from 'node:util';
import {
  type CreateQueueOptions,
  DomainError,
  type NodeConnectOptions,
  type QueueOptions,
  type WorkOptions,
} from '@fleetmq/client/node';
import type { FactoryProvider, ModuleMetadata } from '@nestjs/common';

/** The options of `connect` and those of the module. */
export interface FleetMQOptions extends NodeConnectOptions {
  /**
   * Whether this process runs its processors. Default true. A function decides for each queue, and can return options that
   * override those of `@Processor`.
   */
  readonly workers?: boolean | ((queue: string) => boolean | WorkOptions) | undefined;
  /**
   * Is called when a worker cannot continue, for example because its queue was deleted. By default the error is an unhandled
   * rejection, which ends the process. It is logged in either case.
   */
  readonly onFatalError?: ((error: DomainError, queue: string) => unknown) | undefined;
}

export interface FleetMQAsyncOptions extends Pick<ModuleMetadata, 'imports'>, Pick<FactoryProvider, 'inject'> {
  readonly useFactory: FactoryProvider<FleetMQOptions>['useFactory'];
}

/** The codecs of `client.queue`, of which `value` defaults to JSON here. */
export interface RegisterQueueOptions extends Omit<QueueOptions<unknown, unknown, unknown, unknown>, 'producer'> {
  /** Creates the queue at startup, with these settings, unless it exists. An existing queue keeps its settings. */
  readonly create?: boolean | CreateQueueOptions | undefined;
}

export function check(isValid: boolean, name: string, expected: string, value: unknown): asserts isValid {
  if (isValid) return;
  throw new DomainError('INVALID_CONFIG', `${name} must be ${expected}, but is ${inspect(value, { depth: 0 })}`);
}

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function checkQueueName(call: string, name: unknown): void {
  check(typeof name === 'string' && name !== '', `the first argument of ${call}`, "a queue's name", name);
}
