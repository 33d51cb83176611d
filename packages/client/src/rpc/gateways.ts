/**
 * Presents several gateways as one channel. All calls go to the same gateway until it is unreachable, or cannot reach a node
 * that another gateway can. Nothing is retried here: the caller's retry, or its reopened stream, reaches the next gateway.
 *
 * A gateway that is cut off from a broker keeps its calls waiting, just as it does during an election, so errors cannot
 * reveal the cut. While calls are open, the client therefore asks the gateways in use what they cannot reach, and asks the
 * others only if there is anything. When `gateway-reach.ts` confirms a difference, the calls at the impaired gateways end as
 * if their connection had been lost. A client with no open call sends nothing and has no timer.
 */
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { DomainError, type ErrorName, type Timer, whenAborted } from '@fleetmq/shared';
import type { Channel } from './channel.ts';
import { toClientError } from './errors.ts';
import { GatewayReach, type Unreachable } from './gateway-reach.ts';
import { channelOf, type Handlers, handlersOf } from './interceptor.ts';
import type { ClientPorts } from './ports.ts';

interface OpenCall {
  readonly gateway: number;
  readonly abort: AbortController;
  readonly close: () => void;
  /** Set if the call was ended to move it to another gateway. */
  reason?: DomainError;
}

/** Errors from a gateway that is down or about to be. */
const awayCodes: ReadonlySet<ErrorName> = new Set<ErrorName>(['NOT_AVAILABLE', 'SHUTTING_DOWN', 'TIMEOUT']);
const checkPauseMs = 3000;
const confirmPauseMs = 750;
/** Occasional calls that end sooner than this cause no checks. */
const openMinMs = 100;
/** A gateway needs two seconds to give up on a node. */
const checkTimeoutMs = 3500;

export class Gateways {
  /** Sends each call to the current gateway. */
  readonly channel: Channel;
  readonly #channels: readonly Channel[];
  /** Each sends its calls to one gateway. */
  readonly #detours: readonly Channel[];
  readonly #ports: ClientPorts;
  readonly #reach = new GatewayReach();
  readonly #open = new Set<OpenCall>();
  #current: number;
  #checkAtMs: number;
  #isChecking = false;
  #timer: Timer | undefined;

  /** `channels` must not be empty, and must all use the same kind of transport. */
  constructor(channels: readonly Channel[], ports: ClientPorts, firstAddress?: string) {
    this.#current = Math.max(
      0,
      channels.findIndex(({ address }) => address === firstAddress),
    );
    this.#channels = channels;
    this.#ports = ports;
    this.#checkAtMs = ports.clock.monotonicMs() + checkPauseMs;
    this.channel = channels.length === 1 ? this.#at(0) : this.#through(() => this.#current);
    this.#detours = channels.map((_, gateway) => this.#through(() => gateway));
  }

  /** Returns the channel for calls that this broker serves. It differs only if every gateway misses some node. */
  toward(brokerId: number): Channel {
    const gateway = this.#reach.detour(this.#current, brokerId);
    return gateway < 0 ? this.channel : (this.#detours[gateway] as Channel);
  }

  #at(gateway: number): Channel {
    return this.#channels[gateway] as Channel;
  }

  #through(choose: () => number): Channel {
    const gateways = this.#channels.map(handlersOf);
    const at = (gateway: number): Handlers => gateways[gateway] as Handlers;
    const linked = <Request extends { readonly call: object }>(request: Request, { abort }: OpenCall): Request => ({
      ...request,
      call: { ...request.call, signal: abort.signal },
    });
    const handlers: Handlers = {
      unary: async (request) => {
        const open = this.#start(choose(), request.call.signal);
        try {
          return await at(open.gateway).unary(linked(request, open));
        } catch (thrown) {
          throw this.#failed(open, thrown);
        } finally {
          open.close();
        }
      },
      stream: (request) => {
        const open = this.#start(choose(), request.call.signal);
        return this.#watched(open, at(open.gateway).stream(linked(request, open)));
      },
      bidi: (request) => {
        const open = this.#start(choose(), request.call.signal);
        try {
          const opened = at(open.gateway).bidi(linked(request, open));
          return { ...opened, responses: this.#watched(open, opened.responses) };
        } catch (thrown) {
          open.close();
          throw thrown;
        }
      },
      hasRoomForBidi: () => at(choose()).hasRoomForBidi(),
    };
    return channelOf(handlers, () => this.#at(choose()));
  }

  async *#watched(open: OpenCall, responses: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    try {
      yield* responses;
    } catch (thrown) {
      throw this.#failed(open, thrown);
    } finally {
      open.close();
    }
  }

  #start(gateway: number, signal: AbortSignal | undefined): OpenCall {
    const abort = new AbortController();
    const onAbort = (): void => {
      close();
      abort.abort(signal?.reason);
    };
    const unlink = signal && whenAborted(signal, onAbort);
    const close = (): void => {
      unlink?.();
      this.#open.delete(open);
      if (this.#open.size > 0) return;
      this.#timer?.cancel();
      this.#timer = undefined;
    };
    const open = { gateway, abort, close };
    this.#open.add(open);
    if (signal?.aborted) onAbort();
    this.#checkLater();
    return open;
  }

  /** Returns the error for the caller. Concurrent failures on one gateway cause only one failover. */
  #failed({ gateway, reason }: OpenCall, thrown: unknown): unknown {
    if (reason === undefined && gateway === this.#current && awayCodes.has(toClientError(thrown).code)) {
      this.#current = (gateway + 1) % this.#channels.length;
      // The next gateway may be an impaired one.
      this.#reach.doubt();
    }
    return reason ?? thrown;
  }

  #checkLater(): void {
    if (this.#open.size === 0 || this.#isChecking) return;
    const { clock, timers } = this.#ports;
    this.#timer ??= timers.after(Math.max(openMinMs, this.#checkAtMs - clock.monotonicMs()), async () => {
      this.#timer = undefined;
      this.#isChecking = true;
      if (!this.#ports.network?.isOffline && this.#reach.note(await this.#askGateways())) this.#move();
      this.#isChecking = false;
      this.#checkAtMs = clock.monotonicMs() + (this.#reach.isInDoubt ? confirmPauseMs : checkPauseMs);
      this.#checkLater();
    });
  }

  async #askGateways(): Promise<Unreachable[]> {
    const used = new Set([this.#current, ...[...this.#open].map(({ gateway }) => gateway)]);
    // The differences that are known or suspected need every gateway's report.
    const asksAll = this.#reach.isInDoubt || this.#channels.some((_, gateway) => this.#reach.isImpaired(gateway));
    const first = this.#channels.map((channel, gateway) => (asksAll || used.has(gateway) ? ask(channel) : undefined));
    const reports = await Promise.all(first);
    if (!reports.some((ids) => ids?.length)) return reports;
    return await Promise.all(this.#channels.map((channel, gateway) => first[gateway] ?? ask(channel)));
  }

  #move(): void {
    this.#current = this.#reach.best(this.#current);
    for (const open of [...this.#open]) {
      if (!this.#reach.isImpaired(open.gateway)) continue;
      const text = `${this.#at(open.gateway).address} cannot reach a node that another gateway can`;
      open.reason = new DomainError('NOT_AVAILABLE', text, { outcomeUnknown: true });
      open.close();
      open.abort.abort(open.reason);
    }
  }
}

async function ask(channel: Channel): Promise<Unreachable> {
  const { getClusterMetadata } = MetadataService.method;
  try {
    const response = await channel.unary(
      getClusterMetadata,
      { checkReachability: true },
      { timeoutMs: checkTimeoutMs },
    );
    return [...(response.controllersUnreachable ? [0] : []), ...response.unreachableBrokerIds];
  } catch {
    return undefined; // The application's own calls report a gateway that is down.
  }
}
