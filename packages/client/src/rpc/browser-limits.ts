/** Adapts a channel to a browser, which has few connections for all its clients, and can change networks at any time. */
import { createLinkedAbortController } from '@connectrpc/connect/protocol';
import { DomainError } from '@fleetmq/shared';
import { watchHttp1 } from './http-version.ts';
import type { Interceptor } from './interceptor.ts';
import { ambientPorts, type ClientPorts } from './ports.ts';
import { isReadOnly } from './read-only.ts';
import { StreamSlots } from './stream-slots.ts';
import { TabConnections } from './tab-connections.ts';

interface Limits {
  readonly slots: StreamSlots;
  /** Returns undefined unless the browser uses HTTP/1.1. */
  readonly tabs: () => TabConnections | undefined;
}

const limitsByOrigin = new Map<string, Limits>();
const stallMs = 5000;

/**
 * The event also fires for a page that enters the back/forward cache; if it returns, its members rejoin their groups.
 */
export function onPageHide(listener: () => void): () => void {
  globalThis.addEventListener?.('pagehide', listener);
  return () => globalThis.removeEventListener?.('pagehide', listener);
}

/**
 * Over HTTP/1.1 a browser has six connections per host. Over HTTP/2 it has one, with 100 or so streams. Returns undefined
 * outside browsers, where `fetch` has no such limits.
 */
export function limitsOf(baseUrl: string): Limits | undefined {
  if (!('document' in globalThis || 'WorkerNavigator' in globalThis)) return undefined;
  const { origin } = new URL(baseUrl);
  const limits = limitsByOrigin.get(origin) ?? createLimits(origin);
  limitsByOrigin.set(origin, limits);
  return limits;
}

function createLimits(origin: string): Limits {
  const isHttp1 = watchHttp1(origin);
  let joined: TabConnections | undefined;
  const tabs = (): TabConnections | undefined => {
    if (!isHttp1()) return undefined;
    joined ??= joinTabs(origin, { ...ambientPorts, onExit: onPageHide });
    return joined;
  };
  return { slots: new StreamSlots(() => (isHttp1() ? 4 : 64), tabs, ambientPorts), tabs };
}

function joinTabs(origin: string, ports: ClientPorts): TabConnections | undefined {
  if (!('BroadcastChannel' in globalThis)) return undefined;
  const channel: BroadcastChannel & { unref?(): void } = new BroadcastChannel(`fleetmq connections ${origin}`);
  const tabs = new TabConnections(channel, ports);
  // Node's would keep a test with an imitated DOM from exiting.
  channel.unref?.();
  return tabs;
}

export function browserLimits(address: string): Interceptor | undefined {
  const limits = limitsOf(address);
  if (limits === undefined) return undefined;
  let hasWarned = false;

  /** Tabs of other origins, and queries that cannot take turns, can still occupy every connection. */
  function warnOfStall(): void {
    const advice = 'if other tabs occupy all six connections, close some or use HTTP/2 over https://';
    if (!hasWarned) console.warn(`fleetmq: no response from ${address} for ${stallMs} ms: ${advice}`);
    hasWarned = true;
  }

  return {
    unary: (next) => (request) => {
      const { method, call } = request;
      const tabs = limits.tabs();
      // Hidden tabs end their overdue turns when they receive this.
      if (tabs?.isCrowded()) tabs.announce();
      const mayWait = ['PollJobs', 'AwaitJobs', 'ShareWaits'].includes(method.name);
      const timer = tabs && !mayWait ? ambientPorts.timers.after(stallMs, warnOfStall) : undefined;
      const ending = untilNetworkChanges(call.signal, () => mayWait || isReadOnly(method));
      return next({ ...request, call: { ...call, signal: ending.signal } }).finally(() => {
        timer?.cancel();
        ending.abort();
      });
    },
    stream: (next) => (request) => {
      const { call } = request;
      const { offerTurnEnd = () => call.keepsSlot !== true } = call;
      async function* open(signal: AbortSignal): AsyncGenerator<Uint8Array> {
        const ending = untilNetworkChanges(signal, offerTurnEnd);
        try {
          yield* next({ ...request, call: { ...call, signal: ending.signal } });
        } finally {
          ending.abort();
        }
      }
      return limits.slots.run({ ...call, offerTurnEnd }, open);
    },
  };
}

/** A call from before an `online` event is probably dead, which could take a minute to show. Abort the result after the call. */
function untilNetworkChanges(signal: AbortSignal | undefined, canRepeat: () => boolean): AbortController {
  const ending = createLinkedAbortController(signal);
  const onOnline = (): void => {
    if (canRepeat()) ending.abort(new DomainError('NOT_AVAILABLE', 'the network has changed'));
  };
  globalThis.addEventListener?.('online', onOnline, { signal: ending.signal });
  return ending;
}
