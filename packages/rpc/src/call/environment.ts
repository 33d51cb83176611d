/** What all calls of one listener share, whichever transport carries them: limits, hooks and ports. */
import type { DescMethod } from '@bufbuild/protobuf';
import type { Claim, MessageBudget } from '@fleetmq/shared';
import {
  type BufferPool,
  type Clock,
  type DomainError,
  type ErrorName,
  type Logger,
  silentLogger,
  type Timers,
} from '@fleetmq/shared';
import type { Gate, GateCall } from './routes.ts';

export interface LaneLimits {
  /** Largest request message, in bytes. Default 4 MiB. */
  readonly readMaxBytes: number;
  /** Largest response message, in bytes. Default 4 MiB. */
  readonly writeMaxBytes: number;
  /** Bytes of request messages that may wait for a handler before its stream is paused. Default 8 MiB. */
  readonly receiveBufferBytes: number;
  /** Deadline of a unary call that names none. Default 30 s. */
  readonly defaultTimeoutMs: number;
  /** A unary call that asks for more gets this. Default 10 min. Streams have the deadline they name, or none. */
  readonly maxTimeoutMs: number;
  /** A call with one request message must have sent it by then. Default 30 s. */
  readonly requestTimeoutMs: number;
  /** A caller that takes nothing for so long loses its stream. Default 5 min. */
  readonly stallMs: number;
  /** The same, once the status is decided. Default 30 s. */
  readonly flushMs: number;
  /** A response is written in slices of at most this size, which show that its caller is reading. The kernel buffers about one. Default 256 KiB. */
  readonly sliceBytes: number;
}

export const defaultLaneLimits: LaneLimits = {
  readMaxBytes: 4 * 1024 * 1024,
  writeMaxBytes: 4 * 1024 * 1024,
  receiveBufferBytes: 8 * 1024 * 1024,
  defaultTimeoutMs: 30_000,
  maxTimeoutMs: 600_000,
  requestTimeoutMs: 30_000,
  stallMs: 300_000,
  flushMs: 30_000,
  sliceBytes: 256 * 1024,
};

export interface CallObservation {
  readonly method: DescMethod;
  readonly code: ErrorName | 'OK';
  readonly durationMs: number;
}

export interface CallOptions {
  readonly limits?: Partial<LaneLimits>;
  readonly logger?: Logger;
  /** Aborts when the server begins to close. Default: never. */
  readonly draining?: AbortSignal;
  readonly gate?: Gate | undefined;
  /** The pool in which large requests are assembled. A handler may release `buffers.leaseOf(request)` when it is done. */
  readonly buffers?: BufferPool | undefined;
  /** If set, a request of over 4 MiB is read only once it has memory there. */
  readonly largeRequests?: Pick<MessageBudget, 'claim'> | undefined;
  /** Creates the claim of a response whose handler has reserved nothing. Without it, such a response is not counted. */
  readonly claimFor?: ((call: GateCall) => Claim) | undefined;
  /** Called with the error of each call that fails with LIMIT_EXCEEDED, and for each connection that is refused. */
  readonly onLimit?: ((error: DomainError) => void) | undefined;
  /** Called once per call with its outcome, for metrics. It must not throw. */
  readonly onCall?: ((observation: CallObservation) => void) | undefined;
}

type OptionalHook = 'onLimit' | 'largeRequests' | 'claimFor';

export interface CallEnvironment extends Required<Omit<CallOptions, OptionalHook>>, Pick<CallOptions, OptionalHook> {
  readonly limits: LaneLimits;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The calls that have not ended, so that a shutdown can fail them. */
  readonly calls: Set<{ fail(error: unknown): void }>;
}

export function createCallEnvironment(
  {
    limits,
    logger = silentLogger,
    draining = new AbortController().signal,
    gate,
    buffers,
    largeRequests,
    claimFor,
    onCall,
    onLimit,
  }: CallOptions,
  { clock, timers }: Pick<CallEnvironment, 'clock' | 'timers'>,
): CallEnvironment {
  const allLimits = { ...defaultLaneLimits, ...limits };
  return {
    limits: allLimits,
    logger,
    draining,
    gate,
    buffers,
    largeRequests,
    claimFor,
    onCall,
    onLimit,
    clock,
    timers,
    calls: new Set(),
  };
}
