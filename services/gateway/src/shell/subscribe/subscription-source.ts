/**
 * One subscription's view of an upstream, which other subscriptions may share (`shared-upstream.ts`). It queues the
 * messages that the subscription has not taken yet, and requests the next one only when the queue is empty.
 */

import type { DomainError, Lease, Pacer } from '@fleetmq/shared';
import type { Leader } from '../../domain/locate.ts';
import type { SubscribeResponse } from '../../wire/subscribe.ts';

export interface SourceMessage extends SubscribeResponse {
  readonly kind: 'message';
  /** The size that counts against a queue's limit. */
  readonly size: number;
  /** Whether other subscriptions get the same bytes. */
  readonly isShared: boolean;
  /** The lease on the results' buffer. Each source that has the message holds one reference. */
  readonly lease: Lease | undefined;
}

/** Without an error, the subscription simply opens another upstream. */
interface SourceEnd {
  readonly kind: 'end';
  readonly error: DomainError | undefined;
  /** The subscription fell too far behind the others that shared its upstream. */
  readonly wasSlow: boolean;
}

/** What a source needs from its upstream. */
interface Upstream {
  readonly pacer: Pacer;
  request(): void;
  silentMs(): number;
  remove(source: SubscriptionSource): void;
}

export class SubscriptionSource {
  readonly leader: Leader;
  /** Undefined once the source has ended. */
  upstream: Upstream | undefined;
  readonly #onReady: () => void;
  readonly #queue: SourceMessage[] = [];
  #queuedBytes = 0;
  #end: SourceEnd | undefined;

  /** `onReady` is called when `take` has something to return. */
  constructor(leader: Leader, onReady: () => void) {
    this.leader = leader;
    this.#onReady = onReady;
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  /** Returns the next event, or requests a message and returns undefined. */
  take(): SourceMessage | SourceEnd | undefined {
    const message = this.#queue.shift();
    if (message === undefined) this.upstream?.request();
    else this.#queuedBytes -= message.size;
    return message ?? this.#end;
  }

  /** How long this source has waited for the leader to send a requested message. */
  silentMs(): number {
    return this.#queue.length > 0 ? 0 : (this.upstream?.silentMs() ?? 0);
  }

  push(message: SourceMessage): void {
    message.lease?.retain();
    this.#queue.push(message);
    this.#queuedBytes += message.size;
    this.#onReady();
  }

  /** Leaves the upstream. The queued messages are still returned before the end. */
  end(error: DomainError | undefined, wasSlow = false): void {
    this.close();
    this.#end = { kind: 'end', error, wasSlow };
    this.#onReady();
  }

  close(): void {
    this.upstream?.remove(this);
    this.upstream = undefined;
  }
}
