/**
 * A direct network for tests of individual nodes, which calls the listener immediately in the caller's turn. Messages
 * travel as bytes, and deadlines use the caller's timers. It has no loss, delay or backpressure.
 */
import { create, type DescMethod, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  headerReader,
  type LaneTransport,
  type RawCallOptions,
  type RawMessage,
  type ServiceRoutes,
} from '@fleetmq/rpc';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { bytesOf, Endpoint, once, overTheWire, plainConnection } from '../network/endpoint.ts';
import { AsyncQueue, mapped } from '../network/queue.ts';
import type { SimProcess } from '../process.ts';

export class DirectNetwork {
  readonly #listeners = new Map<string, Endpoint>();

  listen(url: string, process: SimProcess, routes: readonly ServiceRoutes[]): void {
    this.#listeners.set(url, new Endpoint(process, routes, { onBug: (error) => void Promise.reject(error) }));
  }

  /** Creates this process's transports, one per address, like a connection pool. */
  transportsOf(caller: SimProcess): (url: string) => LaneTransport {
    const transports = new Map<string, LaneTransport>();
    return (url) => {
      const transport = transports.get(url) ?? this.#transport(caller, url);
      transports.set(url, transport);
      return transport;
    };
  }

  #transport(caller: SimProcess, url: string): LaneTransport {
    const open = (method: DescMethod, requests: AsyncIterable<Uint8Array>, options: RawCallOptions = {}) =>
      this.#call(caller, url, { method, requests, options });
    const rawUnary = async (method: DescMethod, message: RawMessage, options?: RawCallOptions) => {
      for await (const answer of open(method, once(bytesOf(message)), options).answers) return answer;
      throw new DomainError('UNKNOWN_ERROR', `${method.name} had no answer`);
    };
    const decoded = { header: new Headers(), trailer: new Headers() };
    return {
      baseUrl: url,
      openCalls: 0,
      async unary(method, signal, timeoutMs, _, input) {
        const request = toBinary(method.input, create(method.input, input));
        const message = fromBinary(method.output, await rawUnary(method, request, { signal, timeoutMs }));
        return { ...decoded, stream: false, service: method.parent, method, message };
      },
      async stream(method, signal, timeoutMs, _, input) {
        const requests = mapped(input, (item) => toBinary(method.input, create(method.input, item)));
        const { answers } = open(method, requests, { signal, timeoutMs });
        const message = mapped(answers, (bytes) => fromBinary(method.output, bytes));
        return { ...decoded, stream: true, service: method.parent, method, message };
      },
      rawUnary,
      rawServerStream: (method, message, options) => open(method, once(bytesOf(message)), options).answers,
      rawBidi(method, options) {
        const requests = new AsyncQueue<Uint8Array>();
        const call = open(method, requests, options);
        return {
          send(message) {
            requests.push(bytesOf(message));
            return true;
          },
          drained: () => Promise.resolve(),
          end: () => requests.end(),
          responses: call.answers,
          close: () => call.cancel(),
        };
      },
      close: () => Promise.resolve(),
      [Symbol.asyncDispose]: () => Promise.resolve(),
    };
  }

  #call(
    caller: SimProcess,
    url: string,
    call: {
      readonly method: DescMethod;
      readonly requests: AsyncIterable<Uint8Array>;
      readonly options: RawCallOptions;
    },
  ) {
    const { method, options } = call;
    const ended = new AbortController();
    const signal = options.signal === undefined ? ended.signal : AbortSignal.any([options.signal, ended.signal]);
    const late = new DomainError('TIMEOUT', `${method.name} took too long`, { outcomeUnknown: true });
    const { timeoutMs } = options;
    const timer = timeoutMs === undefined ? undefined : caller.timers.after(timeoutMs, () => ended.abort(late));
    const queue = new AsyncQueue<Uint8Array>();
    const requests = until(call.requests, signal);
    const end = (error?: unknown): void => {
      timer?.cancel();
      queue.end(error);
    };
    const serve = async (): Promise<void> => {
      const listener = this.#listeners.get(url);
      if (listener?.process.isAlive !== true) throw new DomainError('NOT_AVAILABLE', `nobody listens at ${url}`);
      const served = listener.open(method, { connection: plainConnection(1), header: headerReader() }, timeoutMs);
      signal.addEventListener('abort', () => served.fail(reasonOf(signal)), { once: true });
      for await (const message of listener.stream(served, requests)) {
        if (!listener.process.isAlive) return await new Promise(() => undefined);
        queue.push(message);
      }
    };
    signal.addEventListener('abort', () => end(reasonOf(signal)), { once: true });
    serve().then(
      () => end(),
      (error) => end(overTheWire(error)),
    );
    const cancel = (): void => ended.abort(new DomainError('CANCELLED', 'the caller gave up'));
    const answers = (async function* () {
      try {
        yield* queue;
      } finally {
        cancel();
      }
    })();
    return { answers, cancel };
  }
}

/** Yields the items until the signal aborts, which immediately rejects a pending read. */
function until<Item>(items: AsyncIterable<Item>, signal: AbortSignal): AsyncIterable<Item> {
  const queue = new AsyncQueue<Item>();
  signal.addEventListener('abort', () => queue.end(reasonOf(signal)), { once: true });
  const copy = async (): Promise<void> => {
    for await (const item of items) queue.push(item);
  };
  copy().then(
    () => queue.end(),
    (error) => queue.end(error),
  );
  return queue;
}

function reasonOf(signal: AbortSignal): DomainError {
  const { reason } = signal;
  return isDomainError(reason) ? reason : new DomainError('CANCELLED', 'the caller gave up', { cause: reason });
}
