/**
 * Finds where a member starts in a newly assigned partition: at the group's committed offset, or at `from` if the group
 * has not started the topic. Anything added since the group subscribed is read from the beginning: a new partition, a
 * topic that was created later, or a topic that was deleted and recreated.
 *
 * The coordinator reports which partitions are new. It may not know all of them in a group that an old release has stored, so the
 * member adds what it can infer from the group's offsets and what it has seen itself.
 */
import type { CallBounds } from '../../options/call-bounds.ts';
import { toClientError } from '../../rpc/errors.ts';
import type { PartitionRef } from '../../rpc/offsets.ts';
import type { Placed } from '../plan.ts';
import type { FetchedOffset, GroupCalls } from './calls.ts';
import type { GroupSettings } from './options.ts';

export interface GroupPosition extends Placed {
  readonly topicId: string;
  /** The group's committed offset, or -1 if there is none. */
  readonly committed: number;
}

/** The timeout of the check that the group is reachable. */
const reachTimeoutMs = 10_000;

type PlaceSettings = Pick<GroupSettings, 'from' | 'topicPattern'>;

export class GroupPositions {
  readonly #calls: Pick<GroupCalls, 'committed'>;
  readonly #settings: PlaceSettings;
  /** The topics in the first assignment. */
  #firstTopics: ReadonlySet<string> | undefined;
  /** The ID of each topic when this member first saw it, or empty if it did not exist. */
  readonly #topicIds = new Map<string, string>();

  constructor(calls: Pick<GroupCalls, 'committed'>, settings: PlaceSettings) {
    this.#calls = calls;
    this.#settings = settings;
  }

  /** Records an assignment from the group. */
  noteAssignment(partitions: readonly PartitionRef[]): void {
    this.#firstTopics ??= new Set(partitions.map(({ topic }) => topic));
  }

  noteMissing(topics: readonly string[]): void {
    for (const topic of topics) this.#topicIds.set(topic, '');
  }

  /** Returns the start positions in the order of `partitions`. */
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

  /**
   * Returns whether the partition has a committed offset for its next owner, who may still have to wait for a
   * transaction with a later one. Returns false if the group is unreachable.
   */
  async isSettled(partition: PartitionRef, bounds: CallBounds): Promise<boolean> {
    const [known] = await this.#calls.committed([partition], 'uncommitted', bounds).catch(() => []);
    return known?.offset !== undefined;
  }

  /**
   * Fetches stable offsets. The previous owner may have an open transaction, whose input must not be read again at
   * either isolation level. The cluster eventually ends that transaction, which may take longer than `bounds` allows.
   */
  async #committed(partitions: readonly PartitionRef[], bounds: CallBounds): Promise<FetchedOffset[]> {
    for (;;) {
      try {
        return await this.#calls.committed(partitions, 'committed', bounds);
      } catch (error) {
        if (!toClientError(error).retriable) throw error;
        // If this succeeds, the coordinator is waiting for a transaction. Otherwise it is unreachable.
        await this.#calls.committed(partitions, 'uncommitted', { ...bounds, timeoutMs: reachTimeoutMs });
      }
    }
  }

  /**
   * Returns the topics that the group has started, in which a partition without an offset must be new. With a pattern,
   * any offset in the group is enough. A named topic needs an offset for partition 0, which is never added later.
   * Offsets in other partitions may have been set manually, or be a new group's first commits.
   */
  async #begunOf(topics: ReadonlySet<string>, bounds: CallBounds): Promise<ReadonlySet<string>> {
    if (topics.size === 0) return topics;
    const isNamed = this.#settings.topicPattern === '';
    const witnesses = isNamed ? [...topics].map((topic) => ({ topic, partition: 0 })) : [];
    const found = (await this.#committed(witnesses, bounds)).filter(({ offset }) => offset !== undefined);
    if (isNamed) return new Set(found.map(({ topic }) => topic));
    return found.length > 0 ? topics : new Set([...topics].filter((topic) => this.#isLate(topic)));
  }

  /** Whether the topic began to match the pattern after this member joined. */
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
