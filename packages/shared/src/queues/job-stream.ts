/**
 * The format of what jobs write to their queue's stream topic. Each run has its own key. Its first record has no value and marks its
 * start, and each further one is a chunk.
 */

import { subjectHeader } from '../contract/end-users.ts';

/** The header that numbers a run's records in decimal: 0 for the start marker, and the chunks from 1. */
export const chunkIndexHeader = 'fleetmq-chunk';

/** The header with the key of a chunk's job, which is empty if the job has none. A chunk with this header also has its job's subject. */
export const ownerKeyHeader = 'fleetmq-owner-key';

/** One more than the longest key that an erasure can select, so a key that is cut here still equals none. */
const ownerKeyBytesMax = 1_025;
const streamKeyPattern = /^([\w.-]{1,249})\/(\d{1,9}):(\d{1,15})@(\d{1,15})\/\d{1,16}$/;

interface Header {
  readonly key: string;
  readonly value: Uint8Array;
}

/** The time tells the job from one that had its position before the queue was created again. Unlike a topic's ID, it survives a restore. */
export interface StreamedJob {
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

/** Returns undefined unless this is the key of a run. */
export function parseStreamKey(key: string): StreamedJob | undefined {
  const [, queue, partition, offset, addedAtMs] = streamKeyPattern.exec(key) ?? [];
  if (queue === undefined) return undefined;
  return { queue, partition: Number(partition), offset: Number(offset), addedAtMs: Number(addedAtMs) };
}

/** Returns the headers by which an erasure finds the chunks of this job. */
export function ownerHeadersOf(job: {
  readonly key?: Uint8Array | undefined;
  readonly headers: readonly Header[];
}): Header[] {
  const key = { key: ownerKeyHeader, value: Uint8Array.from(job.key?.subarray(0, ownerKeyBytesMax) ?? []) };
  const subject = job.headers.findLast((header) => header.key === subjectHeader);
  return subject === undefined ? [key] : [key, { key: subjectHeader, value: Uint8Array.from(subject.value) }];
}
