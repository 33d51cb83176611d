/**
 * The format of what jobs write to their queue's stream topic. Each run has its own key. Its first record has no value and marks its
 * start, and each further one is a chunk.
 */

/** The header that numbers a run's records in decimal: 0 for the start marker, and the chunks from 1. */
export const chunkIndexHeader = 'fleetmq-chunk';

/** Returns the prefix that the keys of all of a job's runs share. */
export function streamPrefixOf(queueTopicId: string, job: { partition: number; offset: number }): string {
  return `${queueTopicId}/${job.partition}:${job.offset}/`;
}

export function streamKeyOf(queueTopicId: string, job: { partition: number; offset: number }, run: number): string {
  return `${streamPrefixOf(queueTopicId, job)}${run}`;
}
