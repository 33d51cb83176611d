/**
 * The generated clients of a caller that has nothing else, and how it reads their errors. The files of this directory follow
 * docs/reference/protocol.md, leave unset whatever that page allows, and trust a write's status.
 * They must not use our own client, or a rule that only it knows.
 */
import { type CallOptions, type Client, ConnectError, createClient, type Transport } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { ErrorCode, ErrorCodeSchema, ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import type { Timers } from '@fleetmq/shared';
import type { StubHistory } from './history.ts';

/** What callers in other languages commonly do, although the manual does not suggest it. By default, the caller does none of it. */
export interface Habits {
  /** A member queues responses for one worker, subscribes again while that is busy, and commits with its newest epoch. */
  readonly queuesResponses?: boolean;
  /** Requests on a ProduceStream have no `correlation_id`, and are paired with the responses by their order. */
  readonly omitsCorrelationIds?: boolean;
  /** The deadline of a member's Subscribe. */
  readonly subscribeDeadlineMs?: number | undefined;
  /** The `max_bytes` of a member's Subscribe. */
  readonly maxBytes?: number | undefined;
  /** A member sometimes leaves its loop without cancelling the stream, and joins again. */
  readonly abandonsStreams?: { readonly isDue: () => boolean; readonly processingTimeoutSeconds: number } | undefined;
}

export interface StubsOptions {
  readonly transport: Transport;
  readonly timers: Pick<Timers, 'after'>;
  readonly history: StubHistory;
  /** The deadline of every call but Subscribe. */
  readonly timeoutMs: number;
  readonly habits?: Habits;
}

/** A response, or its result for one partition. */
export interface Result {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
  readonly retriable?: boolean;
}

const retryMs = 300;

export class StubError extends Error {
  /** Undefined if the error comes from the network or a proxy. */
  readonly code: ErrorCode | undefined;
  /** Whether to send the same request again. Every error that leaves the outcome unknown is of this kind. */
  readonly isTransient: boolean;

  constructor(code: ErrorCode | undefined, message: string, isRetriable: boolean) {
    super(code === undefined ? message : `${ErrorCodeSchema.value[code]?.name}: ${message}`);
    this.code = code;
    // A stale epoch is marked as retriable, but only a new epoch helps.
    this.isTransient = isRetriable && code !== ErrorCode.STALE_EPOCH;
  }
}

export class Stubs {
  readonly producer: Client<typeof ProducerService>;
  readonly consumer: Client<typeof ConsumerService>;
  readonly history: StubHistory;
  readonly callOptions: CallOptions;
  readonly habits: Habits;
  readonly #timers: StubsOptions['timers'];

  constructor({ transport, timers, history, timeoutMs, habits = {} }: StubsOptions) {
    this.producer = createClient(ProducerService, transport);
    this.consumer = createClient(ConsumerService, transport);
    this.history = history;
    this.callOptions = { timeoutMs };
    this.habits = habits;
    this.#timers = timers;
  }

  /** Retries a call until it succeeds, or throws a permanent StubError. */
  async call<Response extends Result>(send: (options: CallOptions) => Promise<Response>): Promise<Response> {
    for (;;) {
      try {
        return checked(await send(this.callOptions));
      } catch (thrown) {
        const error = asStubError(thrown);
        if (!error.isTransient) throw error;
      }
      await this.backOff();
    }
  }

  backOff(): Promise<void> {
    return new Promise((resolve) => this.#timers.after(retryMs, resolve));
  }
}

/** Throws a StubError if the result has failed. */
export function checked<Checked extends Result>(result: Checked): Checked {
  if (result.errorMessage === '') return result;
  throw new StubError(result.errorCode, result.errorMessage, result.retriable ?? false);
}

/** Rethrows anything that is not the failure of a call. */
export function asStubError(thrown: unknown): StubError {
  if (thrown instanceof StubError) return thrown;
  if (!(thrown instanceof ConnectError)) throw thrown;
  const [detail] = thrown.findDetails(ErrorResponseSchema);
  return new StubError(detail?.code, thrown.message, detail?.retriable ?? true);
}
