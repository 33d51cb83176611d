/** Tracks the consumers, workers and producers that a client has created, and closes them in order. */
import { type Clock, DomainError } from '@fleetmq/shared';
import type { CallBounds } from './options/call-bounds.ts';

export interface Child {
  close(bounds?: CallBounds): Promise<void>;
}

/** Each kind may still need the later ones: a view has a consumer, a handler runs transactions, and both of those send records. */
const closingOrder = ['live', 'consumer', 'transactional', 'job calls', 'producer'] as const;
export type ChildKind = (typeof closingOrder)[number];

/** The share of a `close` timeout that is reserved for flushing the producers. */
const flushShare = 0.2;

export class Children {
  readonly #open = new Map<Child, ChildKind>();
  /** The kinds that `close` has reached, of which no more may be created. */
  readonly #closedKinds = new Set<ChildKind>();

  assertOpen(kind: ChildKind): void {
    if (this.#closedKinds.has(kind)) throw new DomainError('CANCELLED', 'the client is closed');
  }

  add<Made extends Child>(kind: ChildKind, create: (onClosed: () => void) => Made): Made {
    this.assertOpen(kind);
    let child: Made | undefined;
    let isClosed = false;
    // A child whose signal has already aborted may close while it is being created.
    child = create(() => {
      isClosed = true;
      if (child !== undefined) this.#open.delete(child);
    });
    if (!isClosed) this.#open.set(child, kind);
    return child;
  }

  of(kind: ChildKind): Child[] {
    return [...this.#open.keys()].filter((child) => this.#open.get(child) === kind);
  }

  async close({ timeoutMs, signal }: CallBounds, clock: Clock): Promise<PromiseSettledResult<void>[]> {
    const startedAtMs = clock.monotonicMs();
    const results: PromiseSettledResult<void>[] = [];
    for (const kind of closingOrder) {
      this.#closedKinds.add(kind);
      const children = this.of(kind);
      if (children.length === 0) continue;
      const share = kind === 'producer' ? 1 : 1 - flushShare;
      const leftMs = timeoutMs && Math.max(1, startedAtMs + timeoutMs * share - clock.monotonicMs());
      results.push(...(await Promise.allSettled(children.map((child) => child.close({ timeoutMs: leftMs, signal })))));
    }
    this.#open.clear();
    return results;
  }
}
