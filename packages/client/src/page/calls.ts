/** The page's link to its gateway. It adds the token to calls, and retries the unary ones, which are all safe to repeat. */
import type {
  CancelJobRequest,
  CancelJobResponse,
  GetJobRequest,
  GetJobResponse,
  PublishRequest,
  PublishResponse,
  UpdateWatchRequest,
  WatchRequest,
  WatchResponse,
} from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { backoffMs, type DomainError, pause, whenAborted } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { limitsOf } from '../rpc/browser-limits.ts';
import type { ServerStreamCall } from '../rpc/channel.ts';
import { cancelled } from '../rpc/errors.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import { onEvent, withSignal } from '../rpc/signals.ts';
import type { Link, LiveMethods, Wire } from '../watch/link.ts';
import { toDurationText } from './json.ts';
import { type Token, type Tokens, whoAmI } from './tokens.ts';
import type { Transport } from './transport.ts';

interface Methods extends LiveMethods {
  readonly Publish: [PublishRequest, PublishResponse];
  readonly GetJob: [GetJobRequest, GetJobResponse];
  readonly CancelJob: [CancelJobRequest, CancelJobResponse];
}

interface CallOptions extends CallBounds {
  /** Sees the error of each attempt that has sent its request. */
  readonly onFailure?: (error: DomainError) => void;
  /** The request is not sent before this has resolved. */
  readonly after?: Promise<void> | undefined;
}

const messageService = 'fleetmq.v1.MessageService';
/** A request on a dead network would otherwise hang for minutes. */
const attemptMs = 20_000;
const backoff = { baseMs: 200, maxMs: 5_000 };

export class Calls implements Link {
  readonly closing: AbortSignal;
  readonly asText = true;
  readonly duration = toDurationText;
  readonly transport: Transport;
  readonly denials: Tokens;
  readonly #timeoutMs: number;

  constructor(transport: Transport, tokens: Tokens, timeoutMs: number) {
    this.transport = transport;
    this.closing = transport.closing.signal;
    this.denials = tokens;
    this.#timeoutMs = timeoutMs;
  }

  /** `build` runs for each attempt. */
  call<Name extends keyof Methods>(
    name: Name,
    build: () => Wire<Methods[Name][0]>,
    options: CallOptions,
  ): Promise<Wire<Methods[Name][1]>> {
    return this.#request(`${messageService}/${name}`, build, options);
  }

  async *watch(body: Wire<WatchRequest>, call: ServerStreamCall): AsyncGenerator<Wire<WatchResponse>> {
    const { transport, denials: tokens } = this;
    let token: Token | undefined;
    // `Watch` aborts a silent call with this code.
    const stopListening = whenAborted(call.signal, () => {
      if (call.signal.reason.code === 'NOT_AVAILABLE') transport.setState('reconnecting');
    });
    try {
      token = await tokens.get();
      const request = { method: `${messageService}/Watch`, body, token: token.value };
      const open = (signal: AbortSignal) => transport.stream<Wire<WatchResponse>>({ ...request, signal }, call.onData);
      // A probe has no feeds, and must not wait for its turn.
      const limits = body.feeds && limitsOf(transport.url);
      yield* limits?.slots.run(call, open) ?? open(call.signal);
    } catch (thrown) {
      throw tokens.explain(token, thrown);
    } finally {
      stopListening();
    }
  }

  updateWatch(body: Wire<UpdateWatchRequest>, timeoutMs: number, outer: AbortSignal): Promise<unknown> {
    const send = async (signal: AbortSignal): Promise<unknown> => {
      const token = await this.denials.get();
      return await this.transport.unary({ method: `${messageService}/UpdateWatch`, body, token: token.value, signal });
    };
    return this.#attempt(send, timeoutMs, outer);
  }

  backOff(attempt: number, error: DomainError, signal: AbortSignal): Promise<void> {
    const delayMs = Math.max(backoffMs(attempt, backoff, ambientPorts.random), error.retryAfterMs ?? 0);
    return pause(ambientPorts.timers, delayMs, signal, (wake) => onEvent('online', wake));
  }

  isCrowded(): boolean {
    return limitsOf(this.transport.url)?.tabs()?.isCrowded(1) === true;
  }

  /**
   * Memberships can deny some of several keys. A feed names those only in its second update, so the view would become ready without
   * its `deniedKeys`.
   */
  feedsFirstPage(keyCount: number): boolean {
    return this.denials.mayHaveMemberships ? keyCount === 1 : keyCount > 0;
  }

  /** Resolves when the gateway has accepted the token. */
  ping(): Promise<unknown> {
    return this.#request(whoAmI, () => ({}), {});
  }

  #request<Response>(method: string, build: () => object, options: CallOptions): Promise<Response> {
    const { timeoutMs = this.#timeoutMs, onFailure, after } = options;
    const { transport, denials: tokens } = this;
    const { clock } = ambientPorts;
    const untilMs = clock.monotonicMs() + timeoutMs;
    return withSignal([this.closing, options.signal], async (signal) => {
      let mayRenew = true;
      let reason: DomainError | undefined;
      for (let attempt = 1; ; attempt++) {
        if (signal.aborted) throw cancelled(signal.reason);
        const mark = tokens.mark();
        let sent: Token | undefined;
        const send = async (inner: AbortSignal): Promise<Response> => {
          await after;
          // Getting a new token makes the same call as a ping.
          const isRedundant = method === whoAmI && tokens.isMissing;
          const token = await tokens.get();
          if (isRedundant) return undefined as Response;
          const body = build();
          sent = token;
          return await transport.unary({ method, body, token: token.value, signal: inner });
        };
        try {
          return await this.#attempt(send, Math.min(attemptMs, untilMs - clock.monotonicMs()), signal);
        } catch (thrown) {
          const error = tokens.explain(sent, thrown);
          if (sent) onFailure?.(error);
          // The last attempt often has so little time that it only times out, which would hide why the others failed.
          if (!reason || error.code !== 'TIMEOUT') reason = error;
          // The application may have granted more since it issued the token.
          if (error.code === 'UNAUTHORIZED' && mayRenew && (await tokens.renew(mark))) mayRenew = false;
          else if (error.retriable) await this.backOff(attempt, error, signal);
          else throw error;
          if (clock.monotonicMs() >= untilMs) throw reason;
        }
      }
    });
  }

  async #attempt<Response>(
    send: (signal: AbortSignal) => Promise<Response>,
    timeoutMs: number,
    outer: AbortSignal,
  ): Promise<Response> {
    const tabs = limitsOf(this.transport.url)?.tabs();
    // Hidden tabs end their overdue turns when they receive this.
    if (tabs?.isCrowded()) tabs.announce();
    return await withSignal([outer], (signal) =>
      withDeadline(send(signal), 'the call', ambientPorts.timers, { timeoutMs, signal }),
    );
  }
}
