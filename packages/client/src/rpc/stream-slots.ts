/**
 * Makes streams take turns while the page has more of them than slots, or the browser's tabs have more than connections. Otherwise
 * six streams would block every other call over HTTP/1.1. A stream whose turn is over ends as if the server had ended it, and its
 * reader resumes. Queries and event feeds keep their slots, and may have all but one.
 *
 * A slow read looks like an idle feed, so short turns alone might never deliver a record, and long ones alone would block other
 * calls. The browser's oldest turns are therefore long. When one ends, the next oldest takes its place.
 */
import { DomainError, deferred, whenAborted } from '@fleetmq/shared';
import type { ServerStreamCall } from './channel.ts';
import { cancelled } from './errors.ts';
import type { ClientPorts } from './ports.ts';
import type { HeldCall, TabConnections } from './tab-connections.ts';

const turnMs = 200;
/** By the number of older turns. */
const longTurnsMs = [30_000, 30_000, 5000, 5000];

export class StreamSlots {
  readonly #ports: ClientPorts;
  readonly #slots: () => number;
  readonly #tabs: () => TabConnections | undefined;
  /** In arrival order. The first `slots` of them have been admitted. */
  readonly #streams: { readonly isKept: boolean; readonly admit: () => void }[] = [];

  /** `slots` and `tabs` change when the page learns which HTTP version it uses. */
  constructor(slots: () => number, tabs: () => TabConnections | undefined, ports: ClientPorts) {
    this.#slots = slots;
    this.#tabs = tabs;
    this.#ports = ports;
  }

  async *run<Message>(
    call: ServerStreamCall,
    open: (signal: AbortSignal) => AsyncIterable<Message>,
  ): AsyncGenerator<Message> {
    const { signal, keepsSlot: isKept = false } = call;
    const { clock, timers, random } = this.#ports;
    const keptMax = this.#slots() - 1;
    if (signal.aborted) throw cancelled(signal.reason);
    if (isKept && this.#streams.filter((each) => each.isKept).length >= keptMax) {
      const text = `a page can run ${keptMax} queries and event feeds at once; without HTTP/2 over https://, browsers allow few connections`;
      throw new DomainError('LIMIT_EXCEEDED', text);
    }
    const tabs = this.#tabs();
    const turn = new AbortController();
    const admitted = deferred();
    const ended = deferred();
    const stream = { isKept, admit: admitted.resolve };
    let phase: 'waiting' | 'open' | 'resting' | 'ended' = 'waiting';
    let hasResponded = false;
    let beganAtMs = Infinity;
    let restedAtMs = Infinity;
    let release: (() => void) | undefined;

    const begin = (): void => {
      beganAtMs = clock.monotonicMs();
      tabs?.setTurn(held, clock.wallMs());
    };
    const check = (): void => {
      const nowMs = clock.monotonicMs();
      const isSlotWanted = hasResponded && !isKept && this.#streams.length > this.#slots();
      // A page has only four slots, so its own waiting streams leave room for half as many long turns.
      const rank = (tabs?.olderTurns(held) ?? Infinity) * (isSlotWanted ? 2 : 1);
      const isOver = nowMs >= beganAtMs + (longTurnsMs[rank] ?? turnMs);
      if (nowMs >= restedAtMs || (isOver && isSlotWanted)) end();
      // Waiting and resting must not look like a silent server.
      else if (phase !== 'open') call.onData?.();
      else if (isOver && tabs?.isCrowded() && call.offerTurnEnd?.()) {
        phase = 'resting';
        // The short turns then occupy less than two connections. Chance gives every stream its long turns.
        restedAtMs = nowMs + turnMs * tabs.excess() * random.next();
        tabs.setTurn(held, undefined);
        turn.abort();
      }
    };
    // This must not depend on the generator being resumed: a consumer with a full buffer leaves it suspended.
    const end = (): void => {
      if (phase === 'ended') return;
      phase = 'ended';
      timer.cancel();
      turn.abort(signal.reason);
      release?.();
      this.#streams.splice(this.#streams.indexOf(stream), 1);
      for (const { admit } of [stream, ...this.#streams.slice(0, this.#slots())]) admit();
      ended.resolve();
    };
    const held: HeldCall = { check };
    const timer = timers.every(turnMs / 2, check);
    const unlink = whenAborted(signal, end);
    try {
      if (this.#streams.push(stream) > this.#slots()) await admitted.promise;
      if (signal.aborted) throw cancelled(signal.reason);
      phase = 'open';
      release = tabs?.hold(held);
      // A turn begins with the first response, unless that may be late: in a long poll, or a stream that did not expect turns.
      if (call.isLongPoll || tabs?.isCrowded() === false) begin();
      for await (const message of open(turn.signal)) {
        if (turn.signal.aborted) throw turn.signal.reason;
        if (beganAtMs === Infinity) begin();
        hasResponded = true;
        yield message;
      }
    } catch (error) {
      if (signal.aborted || !turn.signal.aborted) throw error;
      await ended.promise;
    } finally {
      unlink();
      end();
    }
  }
}
