/**
 * Decides when the offsets and baselines that no member uses expire. They outlast the records that they point to by
 * `offsetsRetentionMs`, so a group that returns late neither repeats nor skips a record that its topic still has.
 *
 * A topic without a time limit would thus keep every abandoned group, until the coordinator refused new ones. A crowded
 * coordinator therefore stops waiting for the records, but only for the groups that have been idle the longest.
 */
import { isPatternName, outdatedBaselines } from './baselines.ts';
import type { GroupLimits } from './limits.ts';
import { outdatedOffsets, withoutOffsets } from './offsets.ts';
import type { CallMoment, Decision } from './requests.ts';
import type { GroupState } from './state.ts';
import type { Group } from './values.ts';

/** The share of a limit from which a coordinator is crowded. */
const crowdedShare = 0.9;
/** The share of its groups that one scan of a crowded coordinator may expire early. */
const evictedShare = 0.01;

/** Called when a crowded coordinator removes offsets whose records may still exist. */
export type OnEvicted = (groupId: string) => void;

export class GroupExpiry {
  readonly #limits: GroupLimits;
  readonly #state: GroupState;
  readonly #moment: CallMoment;
  /** Whatever was last needed at or before this time has been idle for `offsetsRetentionMs`. */
  readonly #idleUntilMs: number;
  readonly #evicted: ReadonlySet<string>;
  readonly #recordLifetimes = new Map<string, number>();

  /** An instance serves one scan of all groups. */
  constructor(state: GroupState, limits: GroupLimits, moment: CallMoment) {
    this.#limits = limits;
    this.#state = state;
    this.#moment = moment;
    this.#idleUntilMs = (moment.earliestMs ?? moment.wallMs) - limits.offsetsRetentionMs;
    this.#evicted = this.#chooseEvicted();
  }

  /** Returns undefined if nothing of the group has expired. */
  decide(group: Group, onEvicted?: OnEvicted): Decision<readonly string[]> | undefined {
    const isEvicted = this.#evicted.has(group.groupId);
    if (isEvicted) onEvicted?.(group.groupId);
    const untilMs = (name: string): number => this.#idleUntilMs - (isEvicted ? 0 : this.#lifetimeOf(group, name));
    const offsets = outdatedOffsets(group, untilMs);
    // Baselines are never refused. Above the memory limit, those that no member uses expire early instead.
    const isOverLimit = this.#state.baselineBytes > this.#limits.offsetBytesMax;
    const baselines = outdatedBaselines(group, isOverLimit ? () => Number.POSITIVE_INFINITY : untilMs);
    return offsets.length + baselines.length > 0 ? withoutOffsets(group, offsets, baselines) : undefined;
  }

  /** A pattern's baseline lasts as long as any offset of its group. */
  #lifetimeOf(group: Group, name: string): number {
    if (!isPatternName(name))
      return this.#recordLifetimes.getOrInsertComputed(name, () => this.#moment.recordLifetimeMs(name));
    return group.offsets.values().reduce((longest, { topic }) => Math.max(longest, this.#lifetimeOf(group, topic)), 0);
  }

  #chooseEvicted(): ReadonlySet<string> {
    const { groups, offsetBytes } = this.#state;
    const { groupsMax, offsetBytesMax } = this.#limits;
    const isCrowded = groups.size >= crowdedShare * groupsMax || offsetBytes >= crowdedShare * offsetBytesMax;
    if (!isCrowded) return new Set();
    const longestIdle = [...groups.values()]
      .filter(({ members, staged }) => members.size + staged.size === 0)
      .map((group) => ({ groupId: group.groupId, usedAtMs: lastUseOf(group) }))
      .filter(({ usedAtMs }) => usedAtMs > 0 && usedAtMs <= this.#idleUntilMs)
      .sort((left, right) => left.usedAtMs - right.usedAtMs)
      .slice(0, Math.ceil(evictedShare * groups.size));
    return new Set(longestIdle.map(({ groupId }) => groupId));
  }
}

function lastUseOf({ head, offsets }: Group): number {
  return offsets.values().reduce((latest, { committedAtMs }) => Math.max(latest, committedAtMs), head.emptySinceMs);
}
