/** Bare StreamingService calls, so that the server is tested without the client's retries. */
import assert from 'node:assert/strict';
import { createClient } from '@connectrpc/connect';
import { createGateway, nodePorts } from '@fleetmq/gateway';
import { gatewaySchema } from '@fleetmq/gateway/sim';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { createLaneTransport } from '@fleetmq/rpc';
import { errorName, silentLogger } from '@fleetmq/shared';

export const range = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index);
export const atOffset = (offset: number) => ({ position: { case: 'offset', value: BigInt(offset) } });
export const atSecond = (seconds: number) => ({ position: { case: 'timestamp', value: { seconds: BigInt(seconds) } } });

const textOf = (bytes?: Uint8Array) => bytes && Buffer.from(bytes).toString();

function recordOf({ topicPartition: { topic, partition }, offset, record }) {
  const timestampMs = Number(record.timestamp.seconds) * 1_000 + record.timestamp.nanos / 1e6;
  return { topic, partition, offset: Number(offset), key: textOf(record.key), text: textOf(record.value), timestampMs };
}

/** Collects the responses of a query as a test reads them. */
export class QueryResults {
  records = [];
  rows = [];
  id = '';
  started;
  progress;
  done;
  /** `CODE: message` */
  error;
  expressionError;
  readonly #responses;

  constructor(responses: AsyncIterable<unknown>) {
    this.#responses = responses[Symbol.asyncIterator]();
  }

  get texts(): string[] {
    return this.records.map(({ text }) => text);
  }

  /** The latest version of each aggregate row. */
  get table(): string[] {
    return [...new Map(this.rows.map(({ key, cells }) => [key, cells.join(' ')])).values()];
  }

  /** Without a condition, reads to the end of the stream. */
  async until(isMet?: (results: this, part: string) => unknown): Promise<this> {
    for (;;) {
      const { done, value } = await this.#responses.next();
      if (done) assert.equal(isMet, undefined, `the stream ended: ${this.error ?? this.done?.reason}`);
      if (done) return this;
      const { part, queryId, expressionError } = 'queryId' in value ? value : value.part;
      this.id = queryId;
      this.expressionError = expressionError;
      if (part.case === 'match') this.records.push(recordOf(part.value.kind.value));
      else if (part.case === 'row') this.rows.push(part.value);
      else if (part.case === 'error') this.error = `${errorName(part.value.code)}: ${part.value.message}`;
      else this[part.case] = part.value;
      if (part.case === 'done') this.progress = part.value.progress;
      if (isMet?.(this, part.case)) return this;
    }
  }

  next(wanted: string): Promise<this> {
    return this.until((_, part) => part === wanted);
  }
}

/** Collects the events of a subscription as a test reads them. */
class EventResults {
  records = [];
  /** `{ kind, ...detail }` */
  changes = [];
  cursor;
  skipped = 0;
  failures = [];
  readonly #events;

  constructor(events: AsyncIterable<unknown>) {
    this.#events = events[Symbol.asyncIterator]();
  }

  get texts(): string[] {
    return this.records.map(({ text }) => text);
  }

  async until(isMet: (results: this) => unknown): Promise<this> {
    while (!isMet(this)) {
      const { kind, cursor, skipped, failedRecords, firstFailure } = (await this.#events.next()).value;
      if (kind.case === 'record') this.records.push(recordOf(kind.value));
      if (kind.case === 'cluster') this.changes.push({ kind: kind.value.kind, ...kind.value.detail });
      if (cursor.length > 0) this.cursor = cursor;
      if (failedRecords > 0) this.failures.push(firstFailure);
      this.skipped += Number(skipped);
    }
    return this;
  }
}

export function streamingAt(transport) {
  const client = createClient(StreamingService, transport);
  function disposable(start) {
    const ending = new AbortController();
    return Object.assign(start({ signal: ending.signal }), { [Symbol.dispose]: () => ending.abort() });
  }
  return {
    client,
    query: (query) => new QueryResults(client.openQuery({ query })).until(),
    open: (query, fields = {}) => disposable((call) => new QueryResults(client.openQuery({ query, ...fields }, call))),
    /** Resolves after the first heartbeat. */
    subscribe: (request) =>
      disposable((call) => new EventResults(client.subscribe(request, call))).until(({ cursor }) => cursor),
  };
}

export function dial(baseUrl: string) {
  const transport = createLaneTransport({ baseUrl });
  return { ...streamingAt(transport), [Symbol.asyncDispose]: () => transport.close() };
}

/** Starts another gateway for a cluster in this process, with these `query` settings. */
export async function startSecondGateway(fleet, query = {}) {
  const config = gatewaySchema.parse({
    controllers: fleet.controller(1).address,
    security: { mode: 'open' },
    listen: { client: { port: 0 }, ops: { port: 0 } },
    cors: {},
    reflection: {},
    limits: {},
    log: {},
    query,
  });
  const gateway = await createGateway(config, nodePorts(silentLogger));
  await gateway.whenReady(AbortSignal.timeout(120_000));
  const calls = dial(gateway.listeners.client.url);
  return {
    ...calls,
    url: gateway.listeners.client.url,
    stop: gateway.stop,
    async [Symbol.asyncDispose]() {
      await calls[Symbol.asyncDispose]();
      await gateway.stop();
    },
  };
}
