/**
 * Enforces quotas on a client listener by delaying calls and stream messages. The delay comes before the work, so a
 * throttled fetch holds no response in memory, and a produce request that times out while it waits has written nothing.
 * While the cluster has no quotas, calls and messages pass through without an extra promise.
 */
import { create, type DescMethod, type Message, toBinary } from '@bufbuild/protobuf';
import type { QuotaClient, QuotaLimit } from '@fleetmq/security';
import { DomainError, pause, readBytes, visitFields, WireReader, whenAborted } from '@fleetmq/shared';
import { messageLength, type RawMessage } from '@fleetmq/shared/runtime';
import type { AccessGate } from './access-gate.ts';
import { callerOf, userOf } from './admission.ts';
import { type Context, type Handler, isRaw, streamsRequests, streamsResponses } from './handlers.ts';
import { ruleOf } from './rule-table.ts';

const byteLimits = { produce: 'produceBytesPerSecond', consume: 'consumeBytesPerSecond' } as const;
/** The longest delay of a unary call. It is shorter for produce requests, which hold memory while they wait. */
const delayMaxMs = { produce: 5_000, other: 30_000 };
const utf8 = new TextDecoder();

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
    const { traffic } = ruleOf(this.#method);
    const { clock } = this.#gate.options;
    await this.#wait(this.#unaryDelayMs(request));
    const startedAtMs = clock.monotonicMs();
    const chargeTime = () => this.#charge('requestMsPerSecond', clock.monotonicMs() - startedAtMs);
    try {
      const pending = handler(request, this.#context);
      // Waiting for records or for acknowledgments costs the node nothing.
      if (traffic !== undefined) chargeTime();
      const response = await pending;
      if (traffic === 'consume') this.#charge(byteLimits.consume, this.#sizeOf(response, 'output'));
      return response;
    } finally {
      if (traffic === undefined) chargeTime();
    }
  }

  stream(handler: Handler, input: unknown): unknown {
    const isProduce = ruleOf(this.#method).traffic === 'produce';
    if (!streamsRequests(this.#method)) this.#request = input;
    const requests = streamsRequests(this.#method) ? this.#meterRequests(input, isProduce) : input;
    const output = handler(requests, this.#context);
    return isProduce || !streamsResponses(this.#method) ? output : this.#meterResponses(output);
  }

  /** Throws LIMIT_EXCEEDED, and charges nothing, if the call could not wait long enough. */
  #unaryDelayMs(request: unknown): number {
    const { traffic } = ruleOf(this.#method);
    const context = this.#context;
    const deadlineMs = (isRaw(context) ? context.deadlineMs : context.timeoutMs()) ?? Number.POSITIVE_INFINITY;
    const limitMs = Math.min(deadlineMs / 2, traffic === 'produce' ? delayMaxMs.produce : delayMaxMs.other);
    const byteDebtMs = traffic === undefined ? 0 : this.#charge(byteLimits[traffic], 0);
    const debtMs = Math.max(byteDebtMs, this.#charge('requestMsPerSecond', 0));
    if (debtMs > limitMs) {
      const text = `user ${this.#client?.user} is over its ${debtMs === byteDebtMs ? traffic : 'request time'} quota`;
      throw new DomainError('LIMIT_EXCEEDED', text, { retryAfterMs: Math.ceil(debtMs - limitMs) });
    }
    if (traffic !== 'produce') return debtMs;
    return Math.min(limitMs, Math.max(debtMs, this.#charge(byteLimits.produce, this.#sizeOf(request, 'input'))));
  }

  #meterRequests(requests: unknown, isProduce: boolean): AsyncIterable<unknown> {
    return this.#intercept(requests, async (iterator) => {
      const next = await iterator.next();
      if (next.done === true) return next;
      this.#request = next.value;
      this.#client = undefined;
      if (isProduce) await this.#wait(this.#charge(byteLimits.produce, this.#sizeOf(next.value, 'input')));
      // A handler that is draining would no longer respond to this request.
      this.#draining.throwIfAborted();
      return next;
    });
  }

  #meterResponses(responses: unknown): AsyncIterable<unknown> {
    return this.#intercept(responses, async (iterator) => {
      await this.#wait(this.#charge(byteLimits.consume, 0));
      const next = await iterator.next();
      if (next.done !== true) this.#charge(byteLimits.consume, this.#sizeOf(next.value, 'output'));
      return next;
    });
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
