/**
 * Serves one Kafka connection. Responses leave in request order. Produce requests are pipelined, or each would wait for
 * a disk sync; any other request runs alone, as in Kafka.
 *
 * A request that is malformed, oversized or not supported has no response, and closes the connection after the
 * responses to the earlier ones.
 */

import {
  decodeRequest,
  decodeRequestHeader,
  encodeResponse,
  headerBytesMax,
  type Request,
  RequestBudget,
  type TranscodingPorts,
  withSize,
} from '@fleetmq/kafka';
import {
  ApiVersions,
  Fetch,
  Produce,
  type ProduceRequest,
  SaslAuthenticate,
  SaslHandshake,
} from '@fleetmq/kafka/messages';
import { budgetFull, type KafkaSocket, messageLength, slicesOf, uncountedBytesMax } from '@fleetmq/rpc';
import { type Claim, DomainError, LimitExceeded, pause, runningMs } from '@fleetmq/shared';
import type { BrokerAddress, KafkaBrokers } from '../../domain/kafka-brokers.ts';
import type { GatewayNode } from '../node.ts';
import { withoutRecords } from './fetch.ts';
import type { FilledSlots } from './fetch-read.ts';
import { handle } from './handlers.ts';
import { KafkaLogin } from './login.ts';
import { NextFetch } from './next-fetch.ts';
import { KafkaProducer } from './produce.ts';
import { QuotaMeter } from './quotas.ts';
import type { ReadAheads } from './read-aheads.ts';
import { freeBytes, type RequestMemory } from './request-memory.ts';
import { RequestReader } from './request-reader.ts';
import { KafkaSession } from './session.ts';

export interface KafkaConnectionOptions {
  readonly node: GatewayNode;
  readonly transcoding: TranscodingPorts;
  readonly socket: KafkaSocket;
  readonly address: BrokerAddress;
  readonly brokers: () => KafkaBrokers;
  readonly memory: RequestMemory;
  readonly fetchQueue: KafkaSession['fetchQueue'];
  readonly readAheads: ReadAheads<FilledSlots>;
  readonly onRequest?: (api: string, durationMs: number) => void;
  readonly warn: KafkaSession['warn'];
  /** Receives the reason for closing the connection. */
  readonly onFailure: (error: unknown) => void;
}

/** Kafka's default. Java clients close their idle connections a minute earlier. */
const idleMs = 600_000;
const loginLimit = { bytesMax: 64 * 1024, name: 'the limit before login' };
/** Each slice of a response that the kernel takes shows that the client is reading. */
const sliceBytes = 256 * 1024;
/** Well below the 30 s after which clients abandon a request. */
const memoryWaitMs = 10_000;
/** Only a decoded request that is larger than this counts against `kafka.buffer-bytes`. */
const freeDecodedBytes = 1024 * 1024;
const never = Number.POSITIVE_INFINITY;
const apisBeforeLogin: ReadonlySet<unknown> = new Set([ApiVersions, SaslHandshake, SaslAuthenticate]);

export class KafkaConnection {
  readonly #options: KafkaConnectionOptions;
  readonly #reader: RequestReader;
  readonly #login: KafkaLogin;
  readonly #session: KafkaSession;
  readonly #producer: KafkaProducer;
  readonly #nextFetch: NextFetch;
  /** The memory of the current response, or of the next fetch. */
  readonly #claim: Claim;
  readonly #recipient = { readAtMs: 0, giveUp: (reason: DomainError): void => this.#fail(reason) };
  /** Set if the records of the last fetch found no memory. */
  #refusedBytes = 0;
  /** Resolves when all responses so far have been sent. */
  #responses: Promise<void> = Promise.resolve();
  /** For each Produce request in flight, oldest first, a promise of its end. */
  readonly #producesInFlight: Promise<void>[] = [];
  readonly #openedAtMs: number;
  readonly #dueAtMs = { idle: never, request: never, response: never };

  constructor(options: KafkaConnectionOptions) {
    const { node, socket, memory } = options;
    this.#options = options;
    this.#reader = new RequestReader(socket, memory, () => {
      this.#fail(
        new LimitExceeded('its requests were stalled while kafka.buffer-bytes was full', {
          setting: 'kafka.buffer-bytes',
        }),
      );
      this.#producer.abandon();
    });
    this.#claim = node.budgets.general.claim(socket.connection);
    this.#login = new KafkaLogin(node, socket);
    this.#session = new KafkaSession({ ...options, login: this.#login });
    this.#producer = new KafkaProducer(this.#session);
    this.#nextFetch = new NextFetch(this.#session, options.readAheads);
    this.#openedAtMs = this.#runningMs();
  }

  async run(): Promise<void> {
    try {
      for (let isOpen = true; isOpen && !this.#login.hasFailed;) isOpen = await this.#serveNext();
    } finally {
      await this.#responses;
      this.#claim.release();
      this.#producer.close();
      this.#nextFetch.forget();
      this.#reader.close();
    }
  }

  /** Call this about once a second. */
  closeIfOverdue(): void {
    const { limits } = this.#options.node.config;
    const ranMs = this.#runningMs();
    const { idle, request, response } = this.#dueAtMs;
    const timeout = (text: string): void => this.#fail(new DomainError('TIMEOUT', text));
    if (ranMs >= idle) this.#options.socket.destroy();
    else if (ranMs >= request) timeout('a request did not arrive within limits.request-ms');
    else if (ranMs >= response) timeout('the client read nothing of a response within limits.stall-ms');
    else if (this.#login.hasLapsed) this.#fail(lapsed());
    else if (!this.#login.isDone && ranMs - this.#openedAtMs >= limits['request-ms']) {
      timeout('the client did not log in within limits.request-ms');
    }
    this.#producer.expire(this.#nowMs());
    for (const reads of this.#session.lateReads) reads.expire();
  }

  /** Returns false at the end of the connection. */
  async #serveNext(): Promise<boolean> {
    const bytes = await this.#read();
    this.#dueAtMs.request = never;
    if (bytes === undefined) return false;
    if (this.#login.expectsBareMessage) {
      await this.#write(withSize([await this.#login.bareStep(bytes)]));
      this.#reader.release(bytes.length);
    } else await this.#serve(bytes);
    return true;
  }

  async #read(): Promise<Uint8Array | undefined> {
    const { config, gate } = this.#options.node;
    while (this.#isPipelineFull()) await this.#producesInFlight[0];
    this.#dueAtMs.idle = this.#runningMs() + idleMs;
    const size = await this.#reader.readSize();
    this.#dueAtMs.idle = never;
    if (size === undefined) return undefined;
    const { bytesMax, name } = this.#login.isDone
      ? { bytesMax: config.kafka['request-bytes'], name: 'kafka.request-bytes' }
      : loginLimit;
    if (size > bytesMax)
      throw new DomainError('REQUEST_TOO_LARGE', `a request of ${size} bytes exceeds ${name} (${bytesMax})`);
    this.#dueAtMs.request = this.#runningMs() + config.limits['request-ms'];
    if (size > freeBytes && !gate.quotas.isEmpty) await this.#waitForQuota();
    return this.#reader.read(size);
  }

  #isPipelineFull(): boolean {
    const { limits, kafka } = this.#options.node.config;
    const bytesMax = Math.min(limits['stream-bytes'], kafka['buffer-bytes'] / 4);
    return this.#producesInFlight.length >= limits['stream-requests'] || this.#reader.heldBytes >= bytesMax;
  }

  /** A large request waits before it is read, so that a throttled client holds no memory. */
  async #waitForQuota(): Promise<void> {
    const start = await this.#reader.peek(headerBytesMax);
    if (start === undefined) return;
    const meter = this.#meterOf(decodeRequestHeader(start));
    this.#dueAtMs.request = never;
    await meter.waitUntilWithin();
    this.#dueAtMs.request = this.#runningMs() + this.#options.node.config.limits['request-ms'];
  }

  /** Throws UNAUTHENTICATED if the client may not send the request yet. */
  #meterOf({ api, clientId }: Pick<Request, 'api' | 'clientId'>): QuotaMeter {
    if (!apisBeforeLogin.has(api)) this.#login.assertDone(api.name);
    if (this.#login.hasLapsed) throw lapsed();
    return new QuotaMeter(api, { session: this.#session, clientId: clientId ?? '' });
  }

  /** A Produce request is still in flight when this resolves. */
  async #serve(bytes: Uint8Array): Promise<void> {
    const budget = new RequestBudget(this.#options.node.config.kafka['decoded-bytes']);
    const request = decodeRequest(bytes, budget);
    const { api, version, clientId } = request;
    const heldBytes = bytes.length + Math.max(0, budget.spentBytes - freeDecodedBytes);
    this.#reader.hold(heldBytes - bytes.length);
    const call = {
      session: this.#session,
      nextFetch: this.#nextFetch,
      version,
      clientId: clientId ?? '',
      budget,
    };
    const meter = this.#meterOf(request);
    if (api !== Produce) await this.#responses;
    if (bytes.length <= freeBytes && meter.isOver) await meter.waitUntilWithin();
    const startedAtMs = this.#nowMs();
    const chargedFromMs = this.#runningMs();
    const finish = async (response: object | undefined, waitedMs: number): Promise<void> => {
      this.#options.onRequest?.(api.name, this.#nowMs() - startedAtMs);
      const throttleTimeMs = meter.charge(response, this.#runningMs() - chargedFromMs - waitedMs);
      if (response !== undefined) await this.#respond(request, { ...response, throttleTimeMs }, budget);
    };
    if (api !== Produce) {
      this.#options.readAheads.dropAllIfMemoryIsLow();
      if (api === Fetch && this.#refusedBytes > 0) await this.#waitForMemory();
      await finish(await handle(request, call), 0);
      if (!this.#options.socket.closed.aborted) this.#session.releaseResponse();
      this.#reader.release(heldBytes);
      if (api === Fetch && !meter.isOver && this.#refusedBytes === 0) this.#nextFetch.readAhead();
      return;
    }

    meter.chargeProduced(bytes.length);
    const { response } = await this.#producer.submit(request.body as ProduceRequest, call);
    const submittedAtMs = this.#runningMs();
    this.#responses = Promise.all([response, this.#responses])
      .then(([result]) =>
        finish(result instanceof DomainError ? this.#fail(result) : result, this.#runningMs() - submittedAtMs),
      )
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        void this.#producesInFlight.shift();
        this.#reader.release(heldBytes);
      });
    this.#producesInFlight.push(this.#responses);
  }

  async #respond(request: Request, response: object, budget: RequestBudget): Promise<void> {
    const claim = this.#claim;
    const pieces = encodeResponse(request.api, request, response, budget);
    const length = messageLength(pieces);
    if (length <= uncountedBytesMax) {
      claim.release();
      return this.#write(pieces);
    }
    if (request.api === Fetch && !claim.reserve(length)) {
      // The client fetches the same offsets again.
      this.#refusedBytes = length;
      claim.release();
      return this.#write(encodeResponse(request.api, request, withoutRecords(response)));
    }
    if (!claim.hold(pieces)) throw budgetFull();
    claim.watch(this.#recipient);
    await this.#write(pieces);
    claim.release(!this.#options.socket.closed.aborted);
  }

  /** After `memoryWaitMs`, the fetch is served anyway, and probably refused again. */
  async #waitForMemory(): Promise<void> {
    const { node, socket } = this.#options;
    const ending = new AbortController();
    const waiting = this.#claim.wait(this.#refusedBytes, ending.signal).catch(() => undefined);
    this.#refusedBytes = 0;
    await pause(node.ports.timers, memoryWaitMs, socket.closed, (wake) => {
      void waiting.then(wake);
      return () => undefined;
    });
    ending.abort();
  }

  async #write(pieces: readonly Uint8Array[]): Promise<void> {
    const { node, socket } = this.#options;
    for (const slice of slicesOf(pieces, sliceBytes)) {
      this.#dueAtMs.response = this.#runningMs() + node.config.limits['stall-ms'];
      await socket.write(slice);
      this.#recipient.readAtMs = this.#runningMs();
    }
    this.#dueAtMs.response = never;
  }

  #fail(error: unknown): undefined {
    const { socket, onFailure } = this.#options;
    if (!socket.closed.aborted) onFailure(error);
    socket.destroy();
  }

  #runningMs(): number {
    return runningMs(this.#options.node.ports.clock);
  }

  #nowMs(): number {
    return this.#options.node.ports.clock.monotonicMs();
  }
}

function lapsed(): DomainError {
  return new DomainError('UNAUTHENTICATED', "the client's credentials have expired or were revoked");
}
