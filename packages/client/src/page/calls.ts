/** Makes a page's unary calls with its token, and retries them. Only calls that are safe to repeat come here. */
import type {
  CancelJobRequest,
  CancelJobResponse,
  GetJobRequest,
  GetJobResponse,
  HistoryRequest,
  HistoryResponse,
  PublishRequest,
  PublishResponse,
  SetPresenceRequest,
} from '@fleetmq/gen/fleetmq/v1/fleetmq';
import type { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { limitsOf } from '../rpc/browser-limits.ts';
import { cancelled } from '../rpc/errors.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import { withSignal } from '../rpc/signals.ts';
import type { Json } from './json.ts';
import { type Token, type Tokens, whoAmI } from './tokens.ts';
import type { Transport } from './transport.ts';

interface Methods {
  readonly Publish: [PublishRequest, PublishResponse];
  readonly History: [HistoryRequest, HistoryResponse];
  readonly GetJob: [GetJobRequest, GetJobResponse];
  readonly CancelJob: [CancelJobRequest, CancelJobResponse];
  readonly SetPresence: [SetPresenceRequest, object];
}

interface CallOptions extends CallBounds {
  /** Sees the error of each attempt that has sent its request. */
  readonly onFailure?: (error: DomainError) => void;
  /** The request is not sent before this has resolved. */
  readonly after?: Promise<void> | undefined;
}

export const messageService = 'fleetmq.v1.MessageService';
/** A request on a dead network would otherwise hang for minutes. */
const attemptMs = 20_000;

export class Calls {
  readonly transport: Transport;
  readonly tokens: Tokens;
  readonly #timeoutMs: number;

  constructor(transport: Transport, tokens: Tokens, timeoutMs: number) {
    this.transport = transport;
    this.tokens = tokens;
    this.#timeoutMs = timeoutMs;
  }

  /** `build` runs for each attempt. */
  call<Name extends keyof Methods>(
    name: Name,
    build: () => Json<Methods[Name][0]>,
    options: CallOptions,
  ): Promise<Json<Methods[Name][1]>> {
    return this.#request(`${messageService}/${name}`, build, options);
  }

  /** Resolves when the gateway has accepted the token. */
  ping(): Promise<unknown> {
    return this.#request(whoAmI, () => ({}), {});
  }

  #request<Response>(method: string, build: () => object, options: CallOptions): Promise<Response> {
    const { timeoutMs = this.#timeoutMs, onFailure, after } = options;
    const { transport, tokens } = this;
    const { clock } = ambientPorts;
    const untilMs = clock.monotonicMs() + timeoutMs;
    return withSignal([transport.closing.signal, options.signal], async (signal) => {
      let mayRenew = tokens.canRenew;
      for (let attempt = 1; ; attempt++) {
        if (signal.aborted) throw cancelled(signal.reason);
        const { count } = tokens;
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
          if (sent !== undefined) onFailure?.(error);
          if (error.code === 'UNAUTHORIZED' && mayRenew) {
            // The application may have granted more since it issued the token.
            mayRenew = false;
            await tokens.renewSince(count).catch(() => Promise.reject(error));
          } else if (error.retriable) await transport.backOff(attempt, error, signal);
          else throw error;
          if (clock.monotonicMs() >= untilMs) throw error;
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
