/**
 * Enforces quotas on a client listener by delaying calls and stream messages. The delay comes before the work, so a
 * throttled fetch holds no response in memory, and a produce request that times out while it waits has written nothing.
 * A delay must never look like a dead connection: a response stream keeps sending heartbeats, and a request that could
 * not wait long enough is rejected with the time at which to retry.
 *
 * While the cluster has no quotas, calls and messages pass through without an extra promise.
 */

import { create, type DescMethod, fromBinary, type Message, toBinary } from '@bufbuild/protobuf';
import { type Duration, DurationSchema, durationMs } from '@bufbuild/protobuf/wkt';
import { createContextKey } from '@connectrpc/connect';
import { QueueService } from '@fleetmq/gen/client/queue';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { messageLength, pushKey, type RawMessage } from '@fleetmq/rpc';
import type { QuotaClient, QuotaLimit } from '@fleetmq/security';
import {
  concatBytes,
  DomainError,
  LimitExceeded,
  pause,
  readBytes,
  runningMs,
  type Timer,
  visitFields,
  WireReader,
  whenAborted,
} from '@fleetmq/shared';
import type { AccessGate } from './access-gate.ts';
import { type CallValues, callerOf, userOf } from './admission.ts';
import { type Context, type Handler, isRaw, streamsRequests, streamsResponses } from './handlers.ts';
import { ruleOf } from './rule-table.ts';

const byteLimits = { produce: 'produceBytesPerSecond', consume: 'consumeBytesPerSecond' } as const;
/** The longest delay of a unary call. It is shorter for produce requests, which hold memory while they wait. */
const delayMaxMs = { produce: 5_000, other: 30_000 };
/** The longest that a throttled response stream is silent. A subscription can request less. */
const heartbeatMs = { max: 5_000, min: 100 };
/** Longer than any Pull waits, and within a timer's range. */
const pullHoldMaxMs = 3_600_000;
const utf8 = new TextDecoder();
const throttledKey = createContextKey(false, { description: 'throttled' });

/**
 * Whether a quota is holding up this stream, Pull or Work. Its handler must not read more records meanwhile. If a stream's handler
 * is asked for a response, it must send a heartbeat at once.
 */
export function isThrottled({ values }: CallValues): boolean {
  return values?.get(throttledKey) === true;
}

export function throttled(gate: AccessGate, method: DescMethod, handler: Handler): Handler {
  const { clients, traffic } = ruleOf(method);
  if (clients === 'anyone') return handler;
  if (method.methodKind === 'unary') {
    return (request, context) =>
      gate.quotas.isEmpty ? handler(request, context) : new Meter(gate, method, context).unary(handler, request);
  }
  if (traffic === undefined) return handler;
  return (input, context) => new Meter(gate, method, context).stream(handler, input);
}

class Meter {
  readonly #gate: AccessGate;
  readonly #method: DescMethod;
  readonly #context: Context;
  /** The latest request, which has the client ID. */
  #request: unknown;
  #client: QuotaClient | undefined;

  constructor(gate: AccessGate, method: DescMethod, context: Context) {
    this.#gate = gate;
    this.#method = method;
    this.#context = context;
  }

  async unary(handler: Handler, request: unknown): Promise<unknown> {
    this.#request = request;
    const reportsOnly = this.#reportsOnly(request);
    const { traffic } = ruleOf(this.#method);
    const { clock } = this.#gate.options;
    const hasCursor = this.#method === MessageService.method.pull || this.#method === MessageService.method.work;
    await this.#wait(this.#unaryDelayMs(request, hasCursor || reportsOnly !== undefined));
    const hold = hasCursor ? this.#holdReads() : undefined;
    const startedAtMs = runningMs(clock);
    const chargeTime = () => this.#charge('requestMsPerSecond', runningMs(clock) - startedAtMs);
    try {
      const pending = handler(reportsOnly ?? request, this.#context);
      // Waiting for records or for acknowledgments costs the node nothing.
      if (traffic !== undefined) chargeTime();
      const response = await pending;
      if (traffic === 'consume') this.#charge(byteLimits.consume, this.#sizeOf(response, 'output'));
      return response;
    } finally {
      hold?.cancel();
      if (traffic === undefined) chargeTime();
    }
  }

  /** A Pull or Work that is over its quota still commits or extends its cursor, or its messages would be delivered again. */
  #holdReads(): Timer | undefined {
    const { values } = this.#context;
    const debtMs = this.#charge(byteLimits.consume, 0);
    if (debtMs === 0) return undefined;
    values.set(throttledKey, true);
    return this.#gate.options.timers.after(Math.min(debtMs, pullHoldMaxMs), () => values.set(throttledKey, false));
  }

  stream(handler: Handler, input: unknown): unknown {
    const isProduce = ruleOf(this.#method).traffic === 'produce';
    if (!streamsRequests(this.#method)) this.#request = input;
    const requests = streamsRequests(this.#method) ? this.#meterRequests(input, isProduce) : input;
    this.#meterPushes();
    const output = handler(requests, this.#context);
    return isProduce || !streamsResponses(this.#method) ? output : this.#meterResponses(output);
  }

  /**
   * If a worker is over its consume quota and reports on jobs or stops waiting, returns its request without the demand for more
   * jobs. Delaying that request instead would make leases expire, and finished jobs would run again. The same holds for a
   * PollQueues call, and for a ShareWaits call, which collects jobs that are already leased.
   */
  #reportsOnly(request: unknown): Uint8Array | undefined {
    const { pollJobs, pollQueues, shareWaits } = QueueService.method;
    const shared = [pollQueues, shareWaits].find((method) => method === this.#method);
    const isOfWorker = this.#method === pollJobs || shared !== undefined;
    if (!isOfWorker || this.#charge(byteLimits.consume, 0) === 0) return undefined;
    if (shared !== undefined)
      return concatBytes([request as Uint8Array, Uint8Array.of(shared.input.field.overQuota.number << 3, 1)]);
    const { reports, stopWaiting, maxJobs } = pollJobs.input.field;
    let isUrgent = false;
    visitFields(new WireReader(request as Uint8Array), (field) => {
      isUrgent ||= field === reports.number || field === stopWaiting.number;
    });
    // This encodes max_jobs = 0, and the last value of a field wins.
    const noJobs = Uint8Array.of(maxJobs.number << 3, 0);
    return isUrgent ? concatBytes([request as Uint8Array, noJobs]) : undefined;
  }

  /** Throws LIMIT_EXCEEDED, and charges nothing, if the call could not wait long enough. */
  #unaryDelayMs(request: unknown, ignoresBytes: boolean): number {
    const { traffic } = ruleOf(this.#method);
    const context = this.#context;
    const deadlineMs = (isRaw(context) ? context.deadlineMs : context.timeoutMs()) ?? Number.POSITIVE_INFINITY;
    const limitMs = Math.min(deadlineMs / 2, traffic === 'produce' ? delayMaxMs.produce : delayMaxMs.other);
    const byteDebtMs = traffic === undefined || ignoresBytes ? 0 : this.#charge(byteLimits[traffic], 0);
    const debtMs = Math.max(byteDebtMs, this.#charge('requestMsPerSecond', 0));
    this.#requireWithin(limitMs, debtMs, debtMs === byteDebtMs ? traffic : 'request time');
    if (traffic !== 'produce') return debtMs;
    return Math.min(limitMs, Math.max(debtMs, this.#charge(byteLimits.produce, this.#sizeOf(request, 'input'))));
  }

  /**
   * Throws LIMIT_EXCEEDED if the request has a timeout that it would miss. The handler then responds to the earlier
   * requests and ends the stream, so the client knows that the later ones were not written.
   */
  #streamedDelayMs(request: unknown): number {
    const debtMs = this.#charge(byteLimits.produce, 0);
    const limitMs = (): number => (durationOf(this.#method, request, 'timeout') || Number.POSITIVE_INFINITY) / 2;
    if (debtMs > 0) this.#requireWithin(limitMs(), debtMs, 'produce');
    const delayMs = this.#charge(byteLimits.produce, this.#sizeOf(request, 'input'));
    return delayMs > 0 ? Math.min(limitMs(), delayMs) : 0;
  }

  #requireWithin(limitMs: number, debtMs: number, quota: string | undefined): void {
    if (debtMs <= limitMs) return;
    const { user, subject } = this.#client ?? {};
    const text = `${subject ? `subject ${JSON.stringify(subject)}` : `user ${user}`} is over its ${quota} quota`;
    throw new LimitExceeded(text, {
      retryAfterMs: Math.ceil(debtMs - limitMs),
      remedy: 'reduce the load, or raise the quota with "fleetmq quota set"',
    });
  }

  #meterRequests(requests: unknown, isProduce: boolean): AsyncIterable<unknown> {
    return this.#intercept(requests, async (iterator) => {
      const next = await iterator.next();
      if (next.done === true) return next;
      this.#request = next.value;
      this.#client = undefined;
      if (isProduce) await this.#whileThrottled(() => this.#wait(this.#streamedDelayMs(next.value)));
      // A handler that is draining would no longer respond to this request.
      this.#draining.throwIfAborted();
      return next;
    });
  }

  /** A client that is over its quota gets nothing pushed, so its responses wait like any others. */
  #meterPushes(): void {
    const { values } = this.#context;
    const push = values.get(pushKey);
    if (push === undefined) return;
    values.set(pushKey, (response, onLeft) => {
      if (this.#gate.quotas.isEmpty) return push(response, onLeft);
      const isPushed = this.#charge(byteLimits.consume, 0) === 0 && push(response, onLeft);
      if (isPushed) this.#charge(byteLimits.consume, messageLength(response));
      return isPushed;
    });
  }

  #meterResponses(responses: unknown): AsyncIterable<unknown> {
    return this.#intercept(responses, async (iterator) => {
      const debtMs = this.#charge(byteLimits.consume, 0);
      if (debtMs > 0) {
        const wantedMs = durationOf(this.#method, this.#request, 'heartbeatInterval') || heartbeatMs.max;
        const silenceMs = Math.max(heartbeatMs.min, Math.min(heartbeatMs.max, wantedMs));
        await this.#wait(Math.min(debtMs, silenceMs));
        // Heartbeats are free, or they alone could keep a client over a small quota.
        const isOver = debtMs > silenceMs && this.#charge(byteLimits.consume, 0) > 0;
        if (isOver && !this.#draining.aborted) return this.#whileThrottled(() => iterator.next());
      }
      const next = await iterator.next();
      if (next.done !== true) this.#charge(byteLimits.consume, this.#sizeOf(next.value, 'output'));
      return next;
    });
  }

  async #whileThrottled<Result>(work: () => Promise<Result>): Promise<Result> {
    const { values } = this.#context;
    values.set(throttledKey, true);
    try {
      return await work();
    } finally {
      values.delete(throttledKey);
    }
  }

  #intercept(
    source: unknown,
    metered: (iterator: AsyncIterator<unknown>) => Promise<IteratorResult<unknown>>,
  ): AsyncIterableIterator<unknown> {
    const iterator = (source as AsyncIterable<unknown>)[Symbol.asyncIterator]();
    const intercepted: AsyncIterableIterator<unknown> = {
      [Symbol.asyncIterator]: () => intercepted,
      next: () => (this.#gate.quotas.isEmpty ? iterator.next() : metered(iterator)),
      return: () => iterator.return?.() ?? Promise.resolve({ done: true, value: undefined }),
    };
    return intercepted;
  }

  get #draining(): AbortSignal {
    return isRaw(this.#context) ? this.#context.draining : this.#context.signal;
  }

  /** Ends early when the call drains or the quotas change. Throws if the call is canceled. */
  async #wait(delayMs: number): Promise<void> {
    if (delayMs === 0 || this.#draining.aborted) return;
    const gate = this.#gate;
    const { clock, timers, metadata } = gate.options;
    const { signal } = this.#context;
    const startedAtMs = clock.monotonicMs();
    const quotas = metadata().security.list('quota');
    await pause(timers, delayMs, signal, (wake) => {
      const stops = [
        whenAborted(this.#draining, wake),
        gate.onChange(() => quotas !== metadata().security.list('quota') && wake()),
      ];
      return () => {
        for (const stop of stops) stop();
      };
    });
    gate.counts.throttledMs += clock.monotonicMs() - startedAtMs;
    signal.throwIfAborted();
  }

  #charge(limit: QuotaLimit, amount: number): number {
    this.#client ??= {
      user: userOf(callerOf(this.#context) ?? { principal: 'User:ANONYMOUS' }),
      subject: callerOf(this.#context)?.endUser?.subject,
      clientId: clientIdOf(this.#method, this.#request),
    };
    return this.#gate.quotas.charge(this.#client, limit, amount);
  }

  #sizeOf(message: unknown, side: 'input' | 'output'): number {
    if (isRaw(this.#context)) return messageLength(message as RawMessage);
    const schema = this.#method[side];
    return toBinary(schema, create(schema, message as Message)).length;
  }
}

function clientIdOf({ input }: DescMethod, request: unknown): string {
  if (!(request instanceof Uint8Array)) return (request as { clientId?: string } | undefined)?.clientId ?? '';
  const wanted = input.field['clientId']?.number;
  let clientId = '';
  visitFields(new WireReader(request), (field, reader) => {
    if (field === wanted) clientId = utf8.decode(readBytes(reader, 'client_id'));
  });
  return clientId;
}

/** Reads a duration in milliseconds without decoding the rest of the request. It is 0 if the field is absent. */
function durationOf({ input }: DescMethod, request: unknown, name: 'timeout' | 'heartbeatInterval'): number {
  let duration = (request as Partial<Record<typeof name, Duration>> | undefined)?.[name];
  if (request instanceof Uint8Array) {
    visitFields(new WireReader(request), (field, reader) => {
      if (field !== input.field[name]?.number) return;
      const bytes = readBytes(reader, name);
      try {
        duration = fromBinary(DurationSchema, bytes);
      } catch (cause) {
        throw new DomainError('INVALID_REQUEST', `the request's ${name} is not a valid duration`, { cause });
      }
    });
  }
  return duration === undefined ? 0 : Math.max(0, durationMs(duration));
}
