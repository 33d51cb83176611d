/**
 * Receives Raft messages as RPCs. Each is stepped into the core, and the core's reply becomes the RPC's response.
 *
 * Replies are self-contained (term, index and result), so one can complete any waiting call of the same peer and kind,
 * and the oldest gets it. A call that gets no reply fails as a lost message, and a reply with no waiting call is
 * dropped. Raft tolerates loss, duplication and reordering. The number of waiting calls is limited per peer and kind.
 */
import type { Message, MessageType } from '@fleetmq/raft';
import { assert, DomainError, type Timers } from '@fleetmq/shared';

export interface RaftInboxOptions {
  readonly step: (message: Message) => DomainError | undefined;
  readonly timers: Timers;
  /** How long a call waits for the core's reply. This is an election timeout, because a later reply is useless. */
  readonly answerTimeoutMs: number;
  /** The limit on waiting calls per sender and kind. Default 512. */
  readonly waitersMax?: number;
}

interface Waiter {
  resolve(answer: Message): void;
}

/**
 * The kinds of call that each reply can complete, in order of preference. MsgAppResp also tells a stale leader that its
 * term is over.
 */
const answered: Partial<Record<MessageType, readonly MessageType[]>> = {
  MsgVoteResp: ['MsgVote'],
  MsgPreVoteResp: ['MsgPreVote'],
  MsgHeartbeatResp: ['MsgHeartbeat'],
  MsgAppResp: ['MsgApp', 'MsgSnap', 'MsgHeartbeat'],
};

export class RaftInbox {
  readonly #options: RaftInboxOptions;
  readonly #waiters = new Map<string, Set<Waiter>>();

  constructor(options: RaftInboxOptions) {
    this.#options = options;
  }

  /** Whether this message from the core is a reply to a call, rather than a new request. */
  static isAnswer(message: Message): boolean {
    return answered[message.type] !== undefined;
  }

  /**
   * Resolves with the core's reply. Rejects with INVALID_REQUEST if the core rejects the message, or with
   * PROPOSAL_DROPPED (aborted) if there is no reply.
   */
  ask(message: Message, options: { signal: AbortSignal; timeoutMs?: number }): Promise<Message> {
    const { step, timers, answerTimeoutMs, waitersMax = 512 } = this.#options;
    const key = keyOf(message.from, message.type);
    const waiters = this.#waiters.get(key) ?? new Set();
    this.#waiters.set(key, waiters);
    return new Promise((resolve, reject) => {
      if (waiters.size >= waitersMax) {
        throw new DomainError(
          'LIMIT_EXCEEDED',
          `too many calls from controller ${message.from} are waiting (${waiters.size})`,
        );
      }
      const onAbort = (): void => drop('canceled by the caller');
      const timeoutMs = options.timeoutMs ?? answerTimeoutMs;
      const timer = timers.after(timeoutMs, () => drop(`no response within ${timeoutMs} ms`));
      const end = (): void => {
        waiters.delete(waiter);
        if (waiters.size === 0 && this.#waiters.get(key) === waiters) this.#waiters.delete(key);
        timer.cancel();
        options.signal.removeEventListener('abort', onAbort);
      };
      const drop = (why: string): void => {
        end();
        reject(new DomainError('PROPOSAL_DROPPED', `${message.type} from controller ${message.from}: ${why}`));
      };
      const waiter: Waiter = {
        resolve: (answer) => {
          end();
          resolve(answer);
        },
      };
      options.signal.addEventListener('abort', onAbort, { once: true });
      waiters.add(waiter);
      const refused = step(message);
      if (refused === undefined) return;
      end();
      reject(refused);
    });
  }

  /** Delivers a reply from the core to the oldest matching call. */
  answer(message: Message): void {
    const kinds = answered[message.type];
    assert(kinds !== undefined, `${message.type} is not a response to any call`);
    for (const kind of kinds) {
      const oldest = this.#waiters.get(keyOf(message.to, kind))?.values().next().value;
      if (oldest === undefined) continue;
      oldest.resolve(message);
      return;
    }
  }
}

function keyOf(controllerId: number, kind: MessageType): string {
  return `${controllerId} ${kind}`;
}
