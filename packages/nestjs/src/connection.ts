/**
 * Owns the application's client, and opens its queues. Only opening a queue waits for the cluster, so a test that overrides
 * every queue needs no server.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Client, codec, connect, DomainError, type Queue } from '@fleetmq/client/node';
import { Logger } from '@nestjs/common';
import { check, type FleetMQOptions, isObject, type RegisterQueueOptions } from './options.ts';

export type AnyQueue = Queue<unknown, unknown, unknown, unknown, unknown>;

export const logger: Logger = new Logger('FleetMQ');

export class Connection {
  readonly client: Client;
  readonly options: FleetMQOptions;
  readonly #registered = new Map<string, RegisterQueueOptions>();

  private constructor(client: Client, options: FleetMQOptions) {
    this.client = client;
    this.options = options;
  }

  static async open(options: FleetMQOptions): Promise<Connection> {
    check(isObject(options), 'the options of FleetMQModule', 'an object', options);
    const { workers = true, onFatalError, ping = false, ...rest } = options;
    check(['boolean', 'function'].includes(typeof workers), 'workers', 'a boolean or a function', workers);
    check(['undefined', 'function'].includes(typeof onFatalError), 'onFatalError', 'a function', onFatalError);
    return new Connection(await connect({ ...rest, ping }), options);
  }

  /** A test may have replaced `client`. After a failed startup Nest calls no hooks, so this closes the connection itself. */
  async openQueue(client: Client, name: string, options: RegisterQueueOptions): Promise<AnyQueue> {
    try {
      this.#register(name, options);
      const { create = false, value = codec.json<unknown>(), ...codecs } = options;
      const queue = client.queue(name, { ...codecs, value });
      if (this.options.ping !== false) await client.ping();
      if (create !== false)
        await client.admin.queues.create(name, { ...(create !== true && create), ifNotExists: true });
      return queue;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** Never rejects, because Nest would skip the remaining hooks. */
  async close(): Promise<void> {
    await this.client.close().catch((error: Error) => logger.error(error.message));
  }

  /** Several modules may register a queue, unless the outcome would depend on which of them comes first. */
  #register(name: string, options: RegisterQueueOptions): void {
    const earlier = this.#registered.get(name) ?? options;
    const codecs = ['key', 'value', 'result'] as const;
    const bothCreate = Boolean(earlier.create && options.create);
    const conflict =
      codecs.find((option) => earlier[option] !== options[option]) ??
      (bothCreate && !isDeepStrictEqual(earlier.create, options.create) ? 'create' : undefined);
    if (conflict !== undefined) {
      const text = `queue ${name} is registered twice, with a different "${conflict}": register it once, and inject it in any module`;
      throw new DomainError('INVALID_CONFIG', text);
    }
    this.#registered.set(name, earlier.create ? earlier : options);
  }
}
