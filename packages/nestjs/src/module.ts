/** Declares the providers. All are global, so a queue is registered once and injected anywhere. */
import { Client, DomainError } from '@fleetmq/client/node';
import type { DynamicModule, FactoryProvider } from '@nestjs/common';
import { ModulesContainer } from '@nestjs/core';
import { Connection } from './connection.ts';
import { queueToken } from './decorators.ts';
import { instancesOf } from './discovery.ts';
import { lifecycleModules } from './lifecycle.ts';
import {
  check,
  checkQueueName,
  type FleetMQAsyncOptions,
  type FleetMQOptions,
  isObject,
  type RegisterQueueOptions,
} from './options.ts';
import { Supervisor } from './supervisor.ts';
import { Workers } from './workers.ts';

const rootOptions = Symbol('FleetMQ options');
const queueOptions = Symbol('FleetMQ queue options');

const connectionProvider: FactoryProvider = {
  provide: Connection,
  inject: [rootOptions, ModulesContainer],
  useFactory(options: FleetMQOptions, modules: ModulesContainer) {
    if (instancesOf(modules, rootOptions).length > 1) {
      throw new DomainError('INVALID_CONFIG', 'FleetMQModule.forRoot() is imported more than once: keep one import');
    }
    return Connection.open(options);
  },
};

const clientProvider: FactoryProvider = {
  provide: Client,
  inject: [Connection],
  useFactory: ({ client }: Connection) => client,
};

const workersProvider: FactoryProvider = {
  provide: Workers,
  inject: [Connection, ModulesContainer],
  useFactory: (connection: Connection, modules: ModulesContainer) => new Supervisor(connection, modules),
};

// biome-ignore lint/complexity/noStaticOnlyClass: Nest identifies a module by its class.
export class FleetMQModule {
  /** Provides the `Client` and `Workers`, and runs the processors. Import it once. */
  static forRoot(options: FleetMQOptions): DynamicModule {
    return FleetMQModule.forRootAsync({ useFactory: () => options });
  }

  /** Like `forRoot`, with options that a factory creates from other providers. */
  static forRootAsync(options: FleetMQAsyncOptions): DynamicModule {
    const { imports = [], inject = [], useFactory, ...unknown } = options;
    const names = Object.keys(unknown);
    check(names.length === 0, 'the options of forRootAsync()', 'imports, inject and useFactory', names);
    check(typeof useFactory === 'function', 'useFactory', 'a function', useFactory);
    return {
      module: FleetMQModule,
      global: true,
      imports: [...imports, ...lifecycleModules],
      providers: [{ provide: rootOptions, inject, useFactory }, connectionProvider, clientProvider, workersProvider],
      exports: [Connection, Client, Workers],
    };
  }

  /** Provides a queue, for `@InjectQueue` and `@Processor`. */
  static registerQueue(name: string, options: RegisterQueueOptions = {}): DynamicModule {
    checkQueueName('registerQueue()', name);
    check(isObject(options), 'the second argument of registerQueue()', 'an object', options);
    const { create = false } = options;
    check(typeof create === 'boolean' || isObject(create), 'create', "a boolean or a queue's settings", create);
    const queue: FactoryProvider = {
      provide: queueToken(name),
      inject: [queueOptions, { token: Connection, optional: true }, { token: Client, optional: true }],
      useFactory(given: RegisterQueueOptions, connection: Connection | undefined, client: Client) {
        if (connection !== undefined) return connection.openQueue(client, name, given);
        throw new DomainError('INVALID_CONFIG', `queue ${name} needs a client: import FleetMQModule.forRoot()`);
      },
    };
    // Nest 10 merges modules whose metadata is equal, so the options must be part of it.
    const providers = [{ provide: queueOptions, useValue: options }, queue];
    return { module: FleetMQModule, global: true, providers, exports: [queue.provide] };
  }
}
