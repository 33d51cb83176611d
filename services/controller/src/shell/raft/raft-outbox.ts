/**
 * Queues the appends, or the heartbeats, for one peer. Messages that the core sends while a call is in flight are
 * merged into one, so many proposals need few calls and many reads need few heartbeat rounds.
 *
 * Consecutive appends are combined, a newer heartbeat supersedes an older one, and order is preserved. An unanswered
 * call delays the next for at most `patienceMs`, because one message can be lost while later ones arrive, and followers
 * must keep hearing from their leader. Both in-flight calls and queued messages are bounded.
 */
import { type Message, payloadSize } from '@fleetmq/raft';
import type { Timers } from '@fleetmq/shared';

export interface RaftOutboxOptions {
  /** Makes one call and resolves when it ends, whatever the outcome. Must not throw. */
  readonly call: (message: Message) => Promise<void>;
  readonly timers: Timers;
  /** How long an unanswered call may delay the next one. This is one heartbeat interval. */
  readonly patienceMs: number;
  /** The limit on in-flight calls, including those older than `patienceMs`. */
  readonly callsMax: number;
}

/** The limit on calls younger than `patienceMs`. While the follower writes one to disk, the next is in transit. */
const youngCallsMax = 2;
/** The limit on queued messages that cannot be merged, such as those from different terms. */
const waitingMax = 16;
/**
 * The payload limit for one append, which a single entry may exceed. A call is abandoned with its entries after an
 * election timeout, so large appends would never arrive over a slow link.
 */
export const appendBytesMax: number = 64 * 1024;

export class RaftOutbox {
  readonly #options: RaftOutboxOptions;
  #waiting: Message[] = [];
  #open = 0;
  #young = 0;
  #isClosed = false;

  constructor(options: RaftOutboxOptions) {
    this.#options = options;
  }

  /** Returns false, and drops the message, if the queue is full. */
  send(message: Message): boolean {
    const last = this.#waiting[this.#waiting.length - 1];
    const joined = last === undefined ? undefined : joinMessages(last, message);
    if (joined !== undefined) this.#waiting[this.#waiting.length - 1] = joined;
    else if (this.#waiting.length < waitingMax) this.#waiting.push(message);
    else return false;
    this.#drain();
    return true;
  }

  /** Drops the queued messages. */
  close(): void {
    this.#isClosed = true;
    this.#waiting = [];
  }

  #drain(): void {
    while (!this.#isClosed && this.#young < youngCallsMax && this.#open < this.#options.callsMax) {
      const next = this.#waiting.shift();
      if (next === undefined) return;
      void this.#start(next);
    }
  }

  async #start(message: Message): Promise<void> {
    const { call, timers, patienceMs } = this.#options;
    let isYoung = true;
    const grow = (): void => {
      if (!isYoung) return;
      isYoung = false;
      this.#young--;
      this.#drain();
    };
    this.#open++;
    this.#young++;
    const timer = timers.after(patienceMs, grow);
    await call(message);
    timer.cancel();
    this.#open--;
    grow();
    this.#drain();
  }
}

/** Merges two messages, of which `second` is the newer. Returns undefined if they cannot be merged. */
export function joinMessages(first: Message, second: Message): Message | undefined {
  if (first.type !== second.type || first.term !== second.term) return undefined;
  if (first.type === 'MsgHeartbeat') return second;
  const isNext = first.type === 'MsgApp' && second.index === first.index + first.entries.length;
  if (!isNext || payloadSize(first.entries) + payloadSize(second.entries) > appendBytesMax) return undefined;
  const { index, logTerm } = first;
  return { ...second, index, logTerm, entries: [...first.entries, ...second.entries] };
}
