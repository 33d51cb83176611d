/**
 * Finds lost topics without a search, independently of the linearizability check. A topic must exist at the end if its
 * creation was acknowledged and no deletion of its name, successful or with an unknown outcome, was in flight then or
 * later.
 */
import type { TopicOperation } from './topics.ts';

export interface ExpectedTopics {
  /** The number of acknowledged creations. */
  readonly created: number;
  /** Topic IDs by name. */
  readonly mustExist: ReadonlyMap<string, string>;
}

export function expectedTopics(operations: readonly TopicOperation[]): ExpectedTopics {
  const lastDeletionMs = new Map<string, number>();
  for (const { kind, outcome, input, returnedMs, output } of operations) {
    const hasDeleted = kind === 'deleteTopic' && outcome !== 'fail' && !(output !== undefined && 'refused' in output);
    if (hasDeleted) lastDeletionMs.set(input.name, Math.max(lastDeletionMs.get(input.name) ?? 0, returnedMs));
  }
  const mustExist = new Map<string, string>();
  let created = 0;
  for (const { kind, input, output, invokedMs } of operations) {
    if (kind !== 'createTopic' || output === undefined || !('topicId' in output)) continue;
    created++;
    const deletedMs = lastDeletionMs.get(input.name);
    if (deletedMs === undefined || deletedMs < invokedMs) mustExist.set(input.name, output.topicId);
  }
  return { created, mustExist };
}

/** Describes each lost topic. `found` holds the topic IDs from the final read, by name. */
export function lostTopics({ mustExist }: ExpectedTopics, found: ReadonlyMap<string, string>): readonly string[] {
  return [...mustExist].flatMap(([name, topicId]) => {
    const foundId = found.get(name);
    return foundId === topicId ? [] : [`topic ${name} with id ${topicId} is lost: found ${foundId ?? 'nothing'}`];
  });
}
