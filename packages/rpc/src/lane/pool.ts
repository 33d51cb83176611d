/**
 * A pool of client transports, one per address, for callers that talk to many nodes. An idle transport is closed after
 * a while and reopened on demand.
 *
 * The number of addresses is limited. At the limit, the transport that has been idle longest is evicted; if none is
 * idle, the call is refused.
 */
import { clearInterval, setInterval } from 'node:timers';
import { DomainError } from '@fleetmq/shared';
import { createLaneTransport, type LaneTransport, type LaneTransportOptions } from './client.ts';

export interface RpcPoolOptions extends Omit<LaneTransportOptions, 'baseUrl'> {
  /** The maximum number of addresses. Default 1,000. */
  readonly transportsMax?: number;
  /** How long a transport may be idle before it is closed. Default 5 min. */
  readonly idleMs?: number;
  /** How often to check for idle transports. Default 30 s. */
  readonly checkMs?: number;
  /** Uses TLS for `http://` addresses too. Default false. */
  readonly forceTls?: boolean;
}

export interface RpcPool extends AsyncDisposable {
  /** Returns the transport for an address such as `http://host:port`. Do not cache it, because idle ones are closed. */
  get(baseUrl: string): LaneTransport;
  /** The number of addresses with a transport. */
  readonly size: number;
  /** Closes all transports; their calls end with CANCELLED. */
  close(): Promise<void>;
}

interface Entry {
  readonly transport: LaneTransport;
  usedAtMs: number;
}

export function createRpcPool(options: RpcPoolOptions = {}): RpcPool {
  const { transportsMax = 1_000, idleMs = 300_000, checkMs = 30_000, forceTls = false, ...transportOptions } = options;
  const entries = new Map<string, Entry>();
  const closing = new Set<Promise<void>>();
  let isClosed = false;

  function drop(baseUrl: string, { transport }: Entry): void {
    entries.delete(baseUrl);
    const closed = transport.close().finally(() => closing.delete(closed));
    closing.add(closed);
  }

  function makeRoom(): void {
    let oldest: [string, Entry] | undefined;
    for (const candidate of entries) {
      const isOlder = oldest === undefined || candidate[1].usedAtMs < oldest[1].usedAtMs;
      if (candidate[1].transport.openCalls === 0 && isOlder) oldest = candidate;
    }
    if (oldest === undefined) {
      throw new DomainError('LIMIT_EXCEEDED', `calls to ${entries.size} addresses are open, which is the limit`);
    }
    drop(...oldest);
  }

  const watch = setInterval(() => {
    const nowMs = performance.now();
    for (const [baseUrl, entry] of entries) {
      if (entry.transport.openCalls > 0) entry.usedAtMs = nowMs;
      else if (nowMs - entry.usedAtMs >= idleMs) drop(baseUrl, entry);
    }
  }, checkMs);
  watch.unref();

  const close = async (): Promise<void> => {
    isClosed = true;
    clearInterval(watch);
    for (const [baseUrl, entry] of entries) drop(baseUrl, entry);
    await Promise.all(closing);
  };
  return {
    get(baseUrl) {
      if (isClosed) throw new DomainError('CANCELLED', 'the connection pool is closed');
      let entry = entries.get(baseUrl);
      if (entry === undefined) {
        if (entries.size >= transportsMax) makeRoom();
        const url = forceTls ? baseUrl.replace(/^http:/i, 'https:') : baseUrl;
        entry = { transport: createLaneTransport({ ...transportOptions, baseUrl: url }), usedAtMs: 0 };
        entries.set(baseUrl, entry);
      }
      entry.usedAtMs = performance.now();
      return entry.transport;
    },
    get size() {
      return entries.size;
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
