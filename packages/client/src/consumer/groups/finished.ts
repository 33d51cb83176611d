/**
 * Remembers how far the application had processed the partitions that it lost, for example after a long process pause.
 * The uncommitted records are redelivered. If retention has deleted them, that is not an error, because they were
 * processed.
 */
import type { Offset } from '@fleetmq/shared';
import type { Placed } from '../plan.ts';
import { type HeldPartition, nameOf } from './commits.ts';
import type { GroupPosition } from './positions.ts';

export class FinishedOffsets {
  readonly #ends = new Map<string, { readonly topicId: string; readonly offset: Offset }>();

  noteLost(lost: readonly HeldPartition[]): void {
    for (const { ref, progress } of lost) {
      if (progress !== undefined) this.#ends.set(nameOf(ref), { topicId: progress.topicId, offset: progress.settled });
    }
  }

  /**
   * Resolves positions to offsets, in order. Each is the committed offset, or the log start offset if the application
   * had processed everything before that.
   */
  async startsOf(
    places: readonly GroupPosition[],
    resolve: (places: readonly Placed[]) => Promise<Offset[]>,
  ): Promise<Offset[]> {
    const isDoubtful = (place: GroupPosition): boolean => place.committed >= 0 && this.#endOf(place) > place.committed;
    // An offset that is not marked as committed is clamped to the log.
    const asked = places.map((place) => (isDoubtful(place) ? { ...place, committed: -1 } : place));
    const found = await resolve(asked);
    return places.map((place, index) => {
      const offset = found[index] as Offset;
      const isHad = offset >= place.committed && offset <= this.#endOf(place);
      return isDoubtful(place) && !isHad ? (place.committed as Offset) : offset;
    });
  }

  #endOf({ topic, partition, topicId }: GroupPosition): number {
    const end = this.#ends.get(nameOf({ topic, partition }));
    return end?.topicId === topicId ? end.offset : -1;
  }
}
