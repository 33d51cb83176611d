/**
 * Finds where a member starts in a newly assigned partition: at the group's committed offset, or at `from` if the group has
 * not started the topic. Anything added since the group subscribed is read from the beginning: a new partition, a topic that
 * was created later, or a topic that was deleted and recreated.
 *
 * The coordinator reports which partitions are new. Below metadata.version 7 it does not know all of them, so the member adds
 * what it can infer from the group's offsets and what it has seen itself.
 */
import type { CallBounds } from '../../metadata.ts';
import type { PartitionRef } from '../../offsets.ts';
import { toClientError } from '../../rpc/errors.ts';
import type { Placed } from '../plan.ts';
import type { FetchedOffset, GroupCalls } from './calls.ts';
import type { GroupSettings } from './options.ts';

export interface GroupPosition extends Placed {
  readonly topicId: string;
  /** What the group has committed; -1: nothing. */
  readonly committed: number;
}

/** For the question whether the group can be reached. */
const reachTimeoutMs = 10_000;

type PlaceSettings = Pick<GroupSettings, 'from' | 'topicPattern'>;

export class GroupPositions {
  readonly #calls: Pick<GroupCalls, 'committed'>;
  readonly #settings: PlaceSettings;
  /** Of the first assignment. */
  #firstTopics: ReadonlySet<string> | undefined;
  /** The ID of each topic when this member first saw it, or empty if it did not exist. */
  readonly #topicIds = new Map<string, string>();

  constructor(calls: Pick<GroupCalls, 'committed'>, settings: PlaceSettings) {
    this.#calls = calls;
    this.#settings = settings;
  }

  /** The group has given the member these. */
  noteAssignment(partitions: readonly PartitionRef[]): void {
    this.#firstTopics ??= new Set(partitions.map(({ topic }) => topic));
  }

  noteMissing(topics: readonly string[]): void {
    for (const topic of topics) this.#topicIds.set(topic, '');
  }

  /** In the order of `partitions`. */
  async of(partitions: readonly PartitionRef[], bounds: CallBounds): Promise<GroupPosition[]> {
    const { from } = this.#settings;
    const known = await this.#committed(partitions, bounds);
    // A denied lookup does not mean that there is no offset.
    const denial = known.find(({ error }) => error !== undefined)?.error;
    if (denial !== undefined) throw denial;
    const isOpen = ({ offset, isNew }: FetchedOffset): boolean => offset === undefined && !isNew;
    const begun = await this.#begunOf(new Set(known.filter(isOpen).map(({ topic }) => topic)), bounds);
    return known.map(({ topic, topicId, partition, offset, isNew: isReportedNew }) => {
      const isNew = this.#isReplaced(topic, topicId) || isReportedNew || begun.has(topic);
      return { topic, topicId, partition, committed: offset ?? -1, position: offset ?? (isNew ? 'earliest' : from) };
    });
  }

  /** Whether the next member will know where to begin, though not yet, if a transaction has a later offset. False if nobody answers. */
  async isSettled(partition: PartitionRef, bounds: CallBounds): Promise<boolean> {
    const [known] = await this.#calls.committed([partition], 'uncommitted', bounds).catch(() => []);
    return known?.offset !== undefined;
  }

  /**
   * A transaction of the last holder may still be open, and what it has taken must not be read again, whatever records the program wants to see.
   * The cluster ends it in its time, which may be longer than that of `bounds`.
   */
  async #committed(partitions: readonly PartitionRef[], bounds: CallBounds): Promise<FetchedOffset[]> {
    for (;;) {
      try {
        return await this.#calls.committed(partitions, 'committed', bounds);
      } catch (error) {
        if (!toClientError(error).retriable) throw error;
        // Who answers this waits for a transaction; who does not is out of reach.
        await this.#calls.committed(partitions, 'uncommitted', { ...bounds, timeoutMs: reachTimeoutMs });
      }
    }
  }

  /**
   * Those that the group has begun: a partition of theirs without an offset is new. With a pattern it is enough that the group has any offset. Of a
   * named topic it has to be that of partition 0, which no topic gets later: offsets of others may be all that was set by hand, or the first that a
   * new group has.
   */
  async #begunOf(topics: ReadonlySet<string>, bounds: CallBounds): Promise<ReadonlySet<string>> {
    if (topics.size === 0) return topics;
    const isNamed = this.#settings.topicPattern === '';
    const witnesses = isNamed ? [...topics].map((topic) => ({ topic, partition: 0 })) : [];
    const found = (await this.#committed(witnesses, bounds)).filter(({ offset }) => offset !== undefined);
    if (isNamed) return new Set(found.map(({ topic }) => topic));
    return found.length > 0 ? topics : new Set([...topics].filter((topic) => this.#isLate(topic)));
  }

  /** It has come to match the pattern since this member joined. */
  #isLate(topic: string): boolean {
    return this.#firstTopics?.has(topic) === false;
  }

  /** Whether the topic was created or recreated since this member first saw it. */
  #isReplaced(topic: string, topicId: string): boolean {
    const first = this.#topicIds.get(topic) ?? topicId;
    this.#topicIds.set(topic, first);
    return first !== topicId;
  }
}
