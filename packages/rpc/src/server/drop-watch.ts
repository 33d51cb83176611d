/**
 * Decides when a dropped connection suggests that a group member or queue worker has died. It runs wherever clients
 * connect, in gateways and on brokers' client listeners, and must never report a close that is routine for its caller.
 */
import { type Clock, isDomainError, type Timers } from '@fleetmq/shared';
import { isSameAddress, localAddressHeader } from '../call/local-address.ts';
import type { RawContext } from '../call/routes.ts';
import type { PeerConnection } from './connection.ts';

export interface DropWatchOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Tells the coordinator. `scope` is the group or the queue. If it fails, the usual timeout applies. */
  readonly report: (scope: string, id: string) => Promise<unknown>;
}

type Call = Pick<RawContext, 'connection' | 'header'>;

interface Caller {
  readonly connection: PeerConnection;
  calledAtMs: number;
  isReportable: boolean;
  /** Stops watching the connection, or cancels the pending report. */
  stop: () => void;
}

/** A caller that was silent for longer may be blocked, and a proxy may have closed its connection as idle. */
const silenceMaxMs = 2_500;
/** Lets the caller's last requests reach the coordinator first, where they would cancel the suspicion. */
const reportDelayMs = 500;
/** This outlasts a worker's long poll. */
const forgetMs = 30_000;
/** Further callers, and those with longer names than any coordinator accepts, are not watched. */
const callersMax = 50_000;
const keyLengthMax = 512;

export class DropWatch {
  readonly #options: DropWatchOptions;
  readonly #callers = new Map<string, Caller>();
  #sweepAtMs = 0;

  constructor(options: DropWatchOptions) {
    this.#options = options;
  }

  /** Notes a member's authorized call. It is expected to call again within seconds if its previous call was recent. */
  note(call: Call, groupId: string, memberId: string): void {
    this.#note(call, groupId, memberId, undefined);
  }

  /**
   * Notes a worker's authorized call. Only a worker that is connected directly is ever reported. If a proxy closed its
   * connection, the worker could be alive, and its jobs would run twice at once while it still counts on their leases.
   */
  noteWorker(call: Call, queue: string, workerId: string): void {
    const isDirect = isSameAddress(call.header(localAddressHeader) ?? '', call.connection.address);
    this.#note(call, queue, workerId, isDirect);
  }

  #note(call: Call, scope: string, id: string, isReportable: boolean | undefined): void {
    const { connection } = call;
    const key = `${scope.length} ${scope}${id}`;
    if (connection.onDropped === undefined || id === '' || key.length > keyLengthMax) return;
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs >= this.#sweepAtMs) this.#sweep(nowMs);
    const known = this.#callers.get(key);
    if (known?.connection === connection) {
      known.isReportable = isReportable ?? nowMs - known.calledAtMs <= silenceMaxMs;
      known.calledAtMs = nowMs;
      return;
    }
    this.#forget(key);
    if (this.#callers.size >= callersMax || !ownsConnection(call)) return;
    const stop = connection.onDropped(() => this.#onDropped(key, scope, id));
    // One call proves nothing, because some clients and proxies open a connection for each.
    this.#callers.set(key, { connection, calledAtMs: nowMs, isReportable: false, stop });
  }

  #onDropped(key: string, scope: string, id: string): void {
    const { clock, timers, report } = this.#options;
    const caller = this.#callers.get(key) as Caller;
    if (!caller.isReportable || clock.monotonicMs() - caller.calledAtMs > silenceMaxMs) {
      this.#forget(key);
      return;
    }
    const timer = timers.after(reportDelayMs, () => {
      this.#callers.delete(key);
      report(scope, id).catch((error: unknown) => {
        if (!isDomainError(error)) throw error;
      });
    });
    caller.stop = () => timer.cancel();
  }

  #sweep(nowMs: number): void {
    this.#sweepAtMs = nowMs + forgetMs;
    for (const [key, { calledAtMs }] of this.#callers) if (nowMs - calledAtMs > forgetMs) this.#forget(key);
  }

  #forget(key: string): void {
    this.#callers.get(key)?.stop();
    this.#callers.delete(key);
  }
}

/** Browsers, which cannot send plain gRPC, and HTTP proxies open and close connections for reasons of their own. */
function ownsConnection({ header }: Call): boolean {
  const isProxied = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-proto'].some(
    (name) => header(name) !== undefined,
  );
  return !isProxied && /^application\/grpc(?!-web)/i.test(header('content-type') ?? '');
}
