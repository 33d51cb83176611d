/**
 * Records operators' membership requests and their responses, and checks that every acknowledged change is in the log.
 * It also tracks the requests that may still take effect, because their outcome is unknown or the network is delaying
 * them.
 */
import type { Configuration, Configurations } from './configurations.ts';
import { isMemberOf } from './configurations.ts';
import type { World } from './world.ts';

export type MemberRequestKind = 'add' | 'remove';

export interface MemberRequest {
  readonly kind: MemberRequestKind;
  readonly controllerId: number;
  /** The commit index when the request was sent. */
  readonly begin: number;
  /** The request may arrive or take effect until this time. */
  openUntilMs: number;
}

/** How long after the caller's timeout a leader may still propose the change. */
const graceMs = 8_000;

export class MemberHistory {
  readonly #world: World;
  readonly #asked = new Set<string>();
  #requests: MemberRequest[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  asks(kind: MemberRequestKind, controllerId: number, begin: number): MemberRequest {
    const request = { kind, controllerId, begin, openUntilMs: Number.POSITIVE_INFINITY };
    this.#asked.add(`${kind} ${controllerId}`);
    this.#requests.push(request);
    return request;
  }

  /** Records the end of the call. `isKnown` is false if its outcome is unknown. */
  ended(request: MemberRequest, isKnown: boolean): void {
    const { seed, scheduler } = this.#world;
    const { duplicateRate, straggleRate, straggleMs } = seed.network;
    const lateMs = (straggleRate > 0 ? straggleMs : 0) + graceMs;
    request.openUntilMs = scheduler.time.nowMs + (isKnown && duplicateRate === 0 ? 0 : lateMs);
  }

  /** The requests that may still take effect. */
  get open(): readonly MemberRequest[] {
    const { nowMs } = this.#world.scheduler.time;
    this.#requests = this.#requests.filter(({ openUntilMs }) => openUntilMs > nowMs);
    return this.#requests;
  }

  wasAsked(kind: MemberRequestKind, controllerId: number): boolean {
    return this.#asked.has(`${kind} ${controllerId}`);
  }

  /** Called when the request is acknowledged. */
  succeeded({ kind, controllerId, begin }: MemberRequest, configurations: Configurations): void {
    const isThere = (each: Configuration): boolean => isMemberOf(each, controllerId) === (kind === 'add');
    if (configurations.since(begin).some(isThere)) return;
    const text = `the request to ${kind} controller ${controllerId} was acknowledged, but no configuration reflects it`;
    this.#world.fail('safety', 'an acknowledged membership change is committed', text);
  }
}
