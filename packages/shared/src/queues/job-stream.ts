/**
 * The format of what jobs write to their queue's stream topic. Each run has its own key. Its first record has no value and marks its
 * start, and each further one is a chunk.
 */

/** The header that numbers a run's records in decimal: 0 for the start marker, and the chunks from 1. */
export const chunkIndexHeader = 'fleetmq-chunk';

/** The time tells the job from one that had its position before the queue was created again. Unlike a topic's ID, it survives a restore. */
interface StreamedJob {
  readonly queue: string;
  readonly partition: number;
  readonly offset: number;
  readonly addedAtMs: number;
}

/** Returns the prefix that the keys of all of a job's runs share. */
export function streamPrefixOf({ queue, partition, offset, addedAtMs }: StreamedJob): string {
  return `${queue}/${partition}:${offset}@${addedAtMs}/`;
}

export function streamKeyOf(job: StreamedJob, run: number): string {
  return `${streamPrefixOf(job)}${run}`;
}
