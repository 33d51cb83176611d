/**
 * Shares a browser's six HTTP/1.1 connections to one gateway among its tabs. Each tab announces how many calls it wants to
 * keep open. While those would leave no connection for other calls, streams close after a short turn and then rest, and
 * queue calls poll instead of waiting.
 *
 * Web Locks would need a secure context, which an `http://` page on another machine is not, and a frozen tab would keep its
 * locks. Here no tab ever waits for another's permission.
 */
import { randomId, type Timer, whenAborted } from '@fleetmq/shared';
import { deferred } from '@fleetmq/shared/internal';
import type { ServerStreamCall } from './channel.ts';
import type { ClientPorts } from './ports.ts';

const openCallsMax = 5;
/** The rests are long enough for the turns to occupy this many connections on average. */
const turnsAtOnce = 4;
/** A turn lasts until the first response, and then at least this long. */
const turnMs = 200;
const unplannedTurnMs = 2500;
/**
 * The first response is often a heartbeat, and a slow gateway looks like an idle one, so short turns alone might never deliver a
 * record. The long ones are drawn at random, which keeps the tabs from taking them together.
 */
const longTurn = { ms: 2500, share: 1 / 25 };
const announceEveryMs = 20_000;
/** A hidden tab's timers may fire only once a minute. */
const forgetAfterMs = 90_000;

type Announcement = readonly [tabId: string, calls: number];

export class TabConnections {
  readonly #ports: ClientPorts;
  readonly #channel: Pick<BroadcastChannel, 'postMessage' | 'onmessage'>;
  readonly #id: string;
  readonly #others = new Map<string, { readonly calls: number; readonly atMs: number }>();
  /** These run for each announcement too, because browsers delay a hidden tab's timers, but not its messages. */
  readonly #checks = new Set<() => void>();
  #calls = 0;
  #announcing: Timer | undefined;
  #hasWarned = false;

  constructor(channel: Pick<BroadcastChannel, 'postMessage' | 'onmessage'>, ports: ClientPorts) {
    this.#ports = ports;
    this.#channel = channel;
    this.#id = randomId(ports.random);
    channel.onmessage = ({ data: [id, calls] }: MessageEvent<Announcement>) => {
      if (!this.#others.has(id)) this.announce();
      this.#others.set(id, { calls, atMs: ports.clock.monotonicMs() });
      for (const check of this.#checks) check();
    };
    ports.onExit?.(() => channel.postMessage([this.#id, 0]));
    this.announce();
  }

  /** Whether calls must take turns, once `more` have been added. */
  isCrowded(more = 0): boolean {
    if (this.#total() + more <= openCallsMax) return false;
    if (!this.#hasWarned) {
      console.warn(
        "fleetmq: this browser's tabs take turns with six connections, which delays records: use HTTP/2 over https://",
      );
    }
    this.#hasWarned = true;
    return true;
  }

  announce(): void {
    this.#channel.postMessage([this.#id, this.#calls]);
  }

  /** Counts a call that wants to stay open, until the returned function is called. */
  hold(): () => void {
    if (this.#calls++ === 0) this.#announcing = this.#ports.timers.every(announceEveryMs, () => this.announce());
    this.announce();
    return () => {
      if (--this.#calls === 0) this.#announcing?.cancel();
      this.announce();
    };
  }

  /** After its turn and its rest, the stream ends as if the server had ended it. */
  async *run(
    { signal, onData, offerTurnEnd }: ServerStreamCall,
    open: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const { clock, timers, random } = this.#ports;
    const lengthMs = random.next() < longTurn.share ? longTurn.ms : turnMs;
    const turn = new AbortController();
    const rested = deferred();
    // A subscription that did not expect turns may get its first response only with a late heartbeat.
    let dueMs = this.isCrowded(1) ? Number.POSITIVE_INFINITY : clock.monotonicMs() + unplannedTurnMs;
    const check = (): void => {
      const nowMs = clock.monotonicMs();
      if (turn.signal.aborted) {
        // A rest must not look like a silent server.
        onData?.();
        if (nowMs >= dueMs) end();
      } else if (nowMs >= dueMs && this.isCrowded() && offerTurnEnd?.()) {
        dueMs = nowMs + turnMs * (this.#total() / turnsAtOnce - 1);
        turn.abort();
      }
    };
    const timer = timers.every(turnMs / 2, check);
    const release = this.hold();
    // This must not depend on the generator being resumed: a consumer with a full buffer leaves it suspended.
    const end = (): void => {
      if (!this.#checks.delete(check)) return;
      timer.cancel();
      turn.abort(signal.reason);
      release();
      rested.resolve();
    };
    this.#checks.add(check);
    const unlink = whenAborted(signal, end);
    if (signal.aborted) end();
    try {
      for await (const message of open(turn.signal)) {
        dueMs = Math.min(dueMs, clock.monotonicMs() + lengthMs);
        yield message;
      }
    } catch (error) {
      if (signal.aborted || !turn.signal.aborted) throw error;
      await rested.promise;
    } finally {
      unlink();
      end();
    }
  }

  #total(): number {
    let total = this.#calls;
    for (const [id, { calls, atMs }] of this.#others) {
      if (this.#ports.clock.monotonicMs() - atMs > forgetAfterMs) this.#others.delete(id);
      else total += calls;
    }
    return total;
  }
}
