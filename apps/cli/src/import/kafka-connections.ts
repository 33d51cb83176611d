/**
 * Calls Kafka's brokers. `@platformatic/kafka` provides the connections, TLS and SASL. The messages go through our own codec,
 * which leaves the batches of a fetch as bytes.
 */
import { isIP } from 'node:net';
import type { Api, Init } from '@fleetmq/kafka';
import { Decoder, Encoder } from '@fleetmq/kafka';
import { ApiVersions } from '@fleetmq/kafka/messages';
import { concatBytes, DomainError } from '@fleetmq/shared';
import { Connection, type Reader, Writer } from '@platformatic/kafka';
import { CommandError, exitCode, UsageError } from '../failure.ts';
import type { ClientConfig } from './client-config.ts';
import { refusal } from './failures.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Link {
  readonly connection: Connection;
  /** The range of versions of each API, by its key. */
  readonly versions: ReadonlyMap<number, { readonly minVersion: number; readonly maxVersion: number }>;
}

/** Later versions name topics by ID or batch their keys, and every Kafka from 1.0 to 4 serves one of these. */
const versionsMax: Readonly<Record<string, number>> = { Fetch: 12, FindCoordinator: 3, OffsetFetch: 7, Metadata: 12 };
/** An earlier version could create the topics that it asks about. */
const versionsMin: Readonly<Record<string, number>> = { Metadata: 4 };
const connectTimeoutMs = 10_000;

export function parseAddress(text: string): Address {
  const [, bracketed, plain, port = '9092'] = /^(?:\w+:\/\/)?(?:\[(.+)\]|([^:/\s@]+))(?::(\d{1,5}))?$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  if (host !== undefined && Number(port) >= 1 && Number(port) <= 65_535) return { host, port: Number(port) };
  throw new UsageError('invalid bootstrap server: expected HOST:PORT');
}

export function formatAddress({ host, port }: Address): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

export class KafkaConnections implements Disposable {
  readonly #config: ClientConfig;
  readonly #timeoutMs: number;
  readonly #signal: AbortSignal;
  readonly #links = new Map<string, Promise<Link>>();
  readonly #open = new Set<Connection>();
  readonly #closeAll = (): void => {
    for (const connection of this.#open) connection.socket?.destroy(new Error('the command is stopping'));
  };

  constructor(config: ClientConfig, timeoutMs: number, signal: AbortSignal) {
    this.#config = config;
    this.#timeoutMs = timeoutMs;
    this.#signal = signal;
    signal.addEventListener('abort', this.#closeAll);
  }

  /** Rejects with NOT_AVAILABLE if the connection fails, and the next call then opens a new one. */
  async call<Request, Response>(
    address: Address,
    api: Api<Request, Response>,
    request: Init<Request>,
  ): Promise<Response> {
    this.#signal.throwIfAborted();
    const name = formatAddress(address);
    const linking = this.#links.get(name) ?? this.#connect(address);
    this.#links.set(name, linking);
    try {
      const { connection, versions } = await linking;
      const offered = versions.get(api.key);
      const version = Math.min(offered?.maxVersion ?? -1, versionsMax[api.name] ?? api.maxVersion);
      if (version < Math.max(versionsMin[api.name] ?? api.minVersion, offered?.minVersion ?? 0))
        throw refusal('UNSUPPORTED_VERSION', `${name} has no usable version of ${api.name}`, 'use Kafka 1.1 or later');
      return await send(connection, api, version, request);
    } catch (error) {
      if (error instanceof CommandError) throw error;
      if (this.#links.get(name) === linking) this.#links.delete(name);
      void linking.then(
        ({ connection }) => connection.socket.destroy(),
        () => undefined,
      );
      throw this.#explain(name, error);
    }
  }

  [Symbol.dispose](): void {
    this.#signal.removeEventListener('abort', this.#closeAll);
    this.#closeAll();
  }

  async #connect({ host, port }: Address): Promise<Link> {
    const { tls, sasl, clientId } = this.#config;
    const connection = new Connection(clientId || 'fleetmq-import', {
      connectTimeout: Math.min(connectTimeoutMs, this.#timeoutMs),
      requestTimeout: this.#timeoutMs,
      ...(tls && { tls, tlsServerName: isIP(host) === 0 }),
      ...(sasl && { sasl }),
    });
    // Failures also reach the calls that they affect.
    connection.on('error', () => undefined);
    const connected = connection.connect(host, port);
    this.#open.add(connection);
    connection.socket?.once('close', () => {
      this.#open.delete(connection);
      // This stops the timer that renews a SASL session.
      void connection.close();
    });
    try {
      await connected;
      const { apiKeys } = await send(connection, ApiVersions, 0, {});
      return { connection, versions: new Map(apiKeys.map((each) => [each.apiKey, each])) };
    } catch (error) {
      connection.socket?.destroy();
      throw error;
    }
  }

  #explain(name: string, error: unknown): Error {
    const causes = causesOf(error);
    const reason = causes.at(-1)?.message.trim() ?? String(error);
    const codes = causes.map(({ code }) => String(code));
    const isBroken = codes.slice(1).some((code) => code === 'PLT_KFK_NETWORK' || code === 'PLT_KFK_TIMEOUT');
    if (codes.includes('PLT_KFK_AUTHENTICATION') && !isBroken) {
      return new CommandError({
        exitCode: exitCode.denied,
        code: 'SASL_AUTHENTICATION_FAILED',
        message: `Kafka at ${name} refused the login with ${this.#config.sasl?.mechanism}: ${reason}`,
        advice: 'check sasl.mechanism and sasl.jaas.config in --command-config',
      });
    }
    return new DomainError('NOT_AVAILABLE', `the connection to Kafka at ${name} failed: ${reason}`);
  }
}

function send<Request, Response>(
  connection: Connection,
  api: Api<Request, Response>,
  version: number,
  request: Init<Request>,
): Promise<Response> {
  const encode = (): Writer =>
    Writer.create().append(Buffer.from(concatBytes(new Encoder().message(api.request, version, request).finish())));
  const decode = (_id: number, _key: number, _version: number, reader: Reader): Response =>
    new Decoder(reader.buffer.buffer).message(api.response, version);
  const isFlexible = version >= api.request.flexibleSince;
  return new Promise((resolve, reject) => {
    connection.send(api.key, version, encode, decode, isFlexible, isFlexible, (error, response) =>
      error ? reject(error) : resolve(response as Response),
    );
  });
}

function causesOf(error: unknown): NodeJS.ErrnoException[] {
  if (!(error instanceof Error)) return [];
  return [error, ...causesOf(error.cause ?? (error as AggregateError).errors?.[0])];
}
