/** Judges what end users are allowed and denied, by the times at which the backend changed their rows and revoked their tokens. */
import type { FleetWorld } from '../world.ts';

/** A time is infinite until it has come. A change whose outcome is unknown is never confirmed. */
export interface Change {
  requestedMs: number;
  confirmedMs: number;
}

/** One stay of a subject in a room. */
interface Stay {
  readonly join: Change;
  readonly removal: Change;
}

export interface Token {
  readonly subject: string;
  readonly creation: Change;
}

/** How long a removal, a revocation or an erasure may take to have its effect. */
export const effectMs = { calm: 2_000, faulty: 10_000 };

export function newChange(): Change {
  return { requestedMs: Number.POSITIVE_INFINITY, confirmedMs: Number.POSITIVE_INFINITY };
}

export class RoomAccessLedger {
  /** True before the faults begin, and again once the cluster has recovered. */
  isCalm = true;
  readonly #world: FleetWorld;
  /** The partitions whose committed records a disk has destroyed. Nothing is judged once there is one. */
  readonly #lost: ReadonlySet<string>;
  readonly #stays: (Stay & { readonly subject: string; readonly room: string })[] = [];
  readonly #revocations: (Change & { readonly subject: string })[] = [];

  constructor(world: FleetWorld, lost: ReadonlySet<string>) {
    this.#world = world;
    this.#lost = lost;
  }

  get nowMs(): number {
    return this.#world.scheduler.time.nowMs;
  }

  newStay(subject: string, room: string): Stay {
    const stay = { subject, room, join: newChange(), removal: newChange() };
    this.#stays.push(stay);
    return stay;
  }

  newRevocation(subject: string): Change {
    const revocation = { subject, ...newChange() };
    this.#revocations.push(revocation);
    return revocation;
  }

  /** Records when `work` begins, and when it succeeds. */
  async track(change: Change, work: () => Promise<unknown>): Promise<void> {
    change.requestedMs = this.nowMs;
    await work();
    change.confirmedMs = this.nowMs;
  }

  /** The token has read or written the room, in an access that began no earlier than `sinceMs`. */
  allowed({ subject, creation }: Token, room: string, sinceMs: number): void {
    const limitMs = this.isCalm ? effectMs.calm : effectMs.faulty;
    const text = `${subject} has used ${room} since ${sinceMs} ms`;
    const stay = this.#staysOf(subject, room).findLast(({ join }) => join.requestedMs <= this.nowMs);
    if (stay === undefined) this.fail('a key needs a grant', text);
    else if (stay.removal.confirmedMs + limitMs < sinceMs)
      this.fail('a removal ends access', `${text}, but was removed at ${stay.removal.confirmedMs} ms`);
    const revocation = this.#revocationsOf(subject).find(
      ({ requestedMs, confirmedMs }) => requestedMs > creation.confirmedMs && confirmedMs + limitMs < sinceMs,
    );
    if (revocation !== undefined)
      this.fail('a revocation ends access', `${text}, but was revoked at ${revocation.confirmedMs} ms`);
  }

  /** An access to all of these rooms, which began at `sinceMs`, has got UNAUTHORIZED. */
  denied({ subject }: Token, rooms: readonly string[], sinceMs: number): void {
    const lasts = ({ join, removal }: Stay): boolean => join.confirmedMs <= sinceMs && removal.requestedMs > this.nowMs;
    if (rooms.every((room) => this.#staysOf(subject, room).some(lasts)))
      this.fail('a member is never denied', `${subject} has been in ${rooms.join(' and ')} since ${sinceMs} ms`);
  }

  /** The token has got UNAUTHENTICATED. Under faults, its issuer may have missed a revocation, which then ends it. */
  refused({ subject, creation }: Token): void {
    const mayBeRevoked = this.#revocationsOf(subject).some(({ confirmedMs }) => confirmedMs > creation.requestedMs);
    if (this.isCalm && !mayBeRevoked)
      this.fail('a token works unless it is revoked', `${subject} got it at ${creation.confirmedMs} ms`);
  }

  fail(rule: string, detail: string): void {
    if (this.#lost.size === 0) this.#world.fail('safety', rule, detail);
  }

  #staysOf(subject: string, room: string): Stay[] {
    return this.#stays.filter((stay) => stay.subject === subject && stay.room === room);
  }

  #revocationsOf(subject: string): Change[] {
    return this.#revocations.filter((revocation) => revocation.subject === subject);
  }
}
