/**
 * Decides how a client's requests wait for jobs and results. The first few wait in calls of their own, which is cheapest for a busy
 * queue. All others share one ShareWaits call per coordinating broker. If the server lacks that, they ask at an interval.
 *
 * A request that fails in a session is repeated as an ordinary call, which finds the coordinator, retries and reports errors.
 */
import { QueueService, type Wait } from '@fleetmq/gen/client/queue';
import type { EndedWait, WaitCall, WaitResult } from '@fleetmq/shared';
import { randomId } from '@fleetmq/shared';
import { WaitSession } from '@fleetmq/shared/wait-session';
import type { ProducerDeps } from '../producer/deps.ts';
import type { Channel } from '../rpc/channel.ts';
import { checkBody, toClientError, toDuration } from '../rpc/errors.ts';
import { sleep } from '../rpc/retry.ts';

export type LongPollDeps = Pick<ProducerDeps, 'metadata' | 'clientId' | 'later'>;

export interface LongPoll<Response> {
  readonly queue: string;
  readonly signal: AbortSignal;
  /** The request shares a call if this many of the client's calls are waiting. */
  readonly ownCallsMax: number;
  /** Sends an ordinary call, and passes its response's coordinator to `noteCoordinator`. */
  readonly send: (mayWait: boolean) => Promise<Response>;
  readonly encode: () => Wait['request'];
  readonly decode: (result: WaitResult) => Response;
  readonly isEmpty: (response: Response) => boolean;
}

export interface Route {
  /** 0 if the coordinator cannot share waits. */
  readonly brokerId: number;
  readonly channel: Channel;
}

/** A gateway allows 128 calls per connection by default. If waiting requests took them all, no lease could be extended. */
const waitingCallsMax = 64;
const lingeringCallsMax = 16;
const shortPollMs = 1_000;
const waitMs = 10_000;
const timeoutMs = 15_000;
/** After a server or a proxy has refused to share waits, it is not asked again for this long. */
const refusedMs = 60_000;
/** This many sessions in a row that cannot even begin count as a refusal, as by a proxy that allows only some RPCs. */
const failedStartsMax = 3;
const routesMax = 100_000;
const byClient = new WeakMap<object, LongPolls>();

export function longPollsOf(deps: LongPollDeps): LongPolls {
  const polls = byClient.get(deps.metadata) ?? new LongPolls(deps);
  byClient.set(deps.metadata, polls);
  return polls;
}

class LongPolls {
  readonly #deps: LongPollDeps;
  /** By queue. */
  readonly #routes = new Map<string, Route>();
  /** By broker ID. */
  readonly #sessions = new Map<number, WaitSession<Wait['request']>>();
  #waitingCalls = 0;
  #lingeringCalls = 0;
  #failedStarts = 0;
  #refusedUntilMs = Number.NEGATIVE_INFINITY;

  constructor({ metadata, clientId, later }: LongPollDeps) {
    this.#deps = { metadata, clientId, later };
  }

  noteCoordinator(queue: string, route: Route): void {
    if (this.#routes.size >= routesMax) this.#routes.clear();
    this.#routes.set(queue, route);
  }

  /** Rejects like `send`. */
  async run<Response>(poll: LongPoll<Response>): Promise<Response> {
    const { queue, signal, send, isEmpty } = poll;
    const { clock, timers } = this.#deps.metadata.ports;
    if (!this.#shares(poll)) return await this.#runAlone(poll);
    if (!this.#routes.has(queue)) {
      const response = await send(false);
      if (!isEmpty(response)) return response;
    }
    const route = this.#routes.get(queue);
    if (!route?.brokerId) return await this.#runAlone(poll);
    const nextMs = clock.monotonicMs() + shortPollMs;
    const result = await this.#sessionAt(route).wait(poll.encode(), signal);
    if (result !== undefined) return poll.decode(result);
    const response = await send(false);
    // A failure that persists must not cause a tight loop.
    const leftMs = nextMs - clock.monotonicMs();
    if (isEmpty(response) && leftMs > 0) await sleep(leftMs, timers, signal);
    return response;
  }

  /** Sends a request that would save the next one by waiting for a moment, and tells it whether the client has a call to spare. */
  async linger<Response>(send: (mayLinger: boolean) => Promise<Response>): Promise<Response> {
    if (this.#lingeringCalls === lingeringCallsMax || this.#tabs !== undefined) return await send(false);
    this.#lingeringCalls++;
    try {
      return await send(true);
    } finally {
      this.#lingeringCalls--;
    }
  }

  /** Present in a browser that has only six connections for all its tabs. */
  get #tabs() {
    const { metadata } = this.#deps;
    return metadata.ports.tabsOf?.(metadata.anyChannel().address);
  }

  #shares({ ownCallsMax }: Pick<LongPoll<unknown>, 'ownCallsMax'>): boolean {
    const { metadata } = this.#deps;
    const isRefused = metadata.isEndUser || metadata.ports.clock.monotonicMs() < this.#refusedUntilMs;
    if (isRefused || ownCallsMax === Number.POSITIVE_INFINITY) return false;
    return this.#waitingCalls >= (this.#tabs === undefined ? ownCallsMax : 1);
  }

  async #runAlone<Response>({ send, isEmpty, signal }: LongPoll<Response>): Promise<Response> {
    const tabs = this.#tabs;
    const release = tabs?.hold();
    const hasRoom = this.#waitingCalls < waitingCallsMax;
    if (hasRoom) this.#waitingCalls++;
    try {
      if (hasRoom && !tabs?.isCrowded()) return await send(true);
      const response = await send(false);
      if (isEmpty(response)) await sleep(shortPollMs, this.#deps.metadata.ports.timers, signal);
      return response;
    } finally {
      if (hasRoom) this.#waitingCalls--;
      release?.();
    }
  }

  #sessionAt(route: Route): WaitSession<Wait['request']> {
    const known = this.#sessions.get(route.brokerId);
    if (known?.isOpen) return known;
    const { metadata, later } = this.#deps;
    const { clock, random } = metadata.ports;
    // A call that replaces another needs a second connection only for a moment.
    let callsInFlight = 0;
    let release: (() => void) | undefined;
    const session = new WaitSession<Wait['request']>({
      sessionId: randomId(random),
      clock,
      later,
      send: (call, signal) => {
        if (callsInFlight++ === 0) release = this.#tabs?.hold();
        return this.#send(route, call, signal).finally(() => --callsInFlight === 0 && release?.());
      },
    });
    this.#sessions.set(route.brokerId, session);
    return session;
  }

  async #send(route: Route, call: WaitCall<Wait['request']>, signal: AbortSignal): Promise<readonly EndedWait[]> {
    const { metadata, clientId } = this.#deps;
    const { clock, timers } = metadata.ports;
    const mayWait = !this.#tabs?.isCrowded();
    const request = { clientId, coordinatorId: route.brokerId, call, maxWait: toDuration(mayWait ? waitMs : 0) };
    try {
      const channel = metadata.viaGateway ? metadata.anyChannel() : route.channel;
      const response = await channel.unary(QueueService.method.shareWaits, request, { timeoutMs, signal });
      const { ended } = checkBody(response, 'waiting for jobs');
      this.#failedStarts = 0;
      if (!mayWait && ended.length === 0) await sleep(shortPollMs, timers, signal);
      return ended;
    } catch (thrown) {
      const { code, retriable } = toClientError(thrown);
      const isRefusal = code === 'LIMIT_EXCEEDED' ? !retriable : code === 'UNIMPLEMENTED' || code === 'UNAUTHORIZED';
      const isBlocked = call.sequence === 1 && !signal.aborted && ++this.#failedStarts >= failedStartsMax;
      if (isRefusal || isBlocked) this.#refusedUntilMs = clock.monotonicMs() + refusedMs;
      throw thrown;
    }
  }
}
