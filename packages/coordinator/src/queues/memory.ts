/**
 * Estimates a queue's heap, and divides its `memoryBytes`. A coordinator needs the same memory again after a restart, so reading
 * more than fits would keep the broker down.
 *
 * Invariant: only unfinished jobs stop the reading. The IDs of completed ones give way, because they expire only as it advances.
 */
import type { Job, QueueLimits } from './values.ts';

/** Measured on Node 24: a delayed job takes 188 bytes, and with a key and an ID 273 plus the ID's length. */
const jobBytes = 192;
const idBytes = 80;
/** Properties that are added later are stored outside the object. */
const optionBytes = 48;
/** Under load, a broker with long IDs takes more memory than their heap alone. */
const idCharacterBytes = 1.5;
/** A job with a key and a UUID. */
export const typicalJobBytes = 330;
/** The line of a key that has a due job, with its entry in a map. */
export const keyLineBytes = 112;
/** What the jobs that wait for a key add to its line: two heaps. */
export const blockedLineBytes = 384;
/** A page without its jobs and its summary. */
export const pageBytes = 256;
/** A page's summary without its stand-ins and IDs. */
const summaryBytes = 512;
/** A hash in its page's summary, and an entry of `EvictedIds` with the spare capacity of its array. */
export const evictedIdBytes = 16;
/** What stays in memory of a value that a worker has given its job. */
export const updatedValueBytes = 192;
/** A kept result with its entries in two maps, but without its bytes and its ID. */
export const keptResultBytes = 400;
/** Without load, each result has its own block. */
export const resultBlockBytes = 200;
/** An evicted block with its summary, and what each result adds to that. */
export const evictedBlockBytes = 640;
export const evictedResultBytes = 21;
/** An entry of `SameTimes` with a bucket of its own. */
export const sameTimeBytes = 256;
/** A stored page is at most this many times smaller than its jobs in memory. */
const pageExpansion = 40;
/** From this `memoryBytes` upward, `keptShare` is 1. */
const ampleBytes = 368 * 2 ** 20;

export function bytesOfJob(job: Job): number {
  const { id, error, stack = '', keyText, priority, attemptsMax, backoff, ifPending } = job;
  const orderBytes = job.intent || job.barrier ? 2 * optionBytes : job.keepsOffset ? optionBytes : 0;
  const keyBytes = keyText === undefined ? 0 : idBytes + keyText.length;
  const subjectBytes = job.subject === undefined ? 0 : optionBytes + job.subject.length;
  const optionsBytes = (priority || attemptsMax || ifPending ? optionBytes : 0) + (backoff ? 2 * optionBytes : 0);
  return (
    jobBytes +
    keyBytes +
    subjectBytes +
    optionsBytes +
    orderBytes +
    (id === '' ? 0 : idBytes + idCharacterBytes * id.length) +
    error.length +
    stack.length
  );
}

export function bytesOfJobs(jobs: readonly Job[]): number {
  let bytes = 0;
  for (const job of jobs) bytes += bytesOfJob(job);
  return bytes;
}

export function bytesOfSummary(jobCount: number, standInCount: number): number {
  return summaryBytes + 2 * jobCount + standInCount * (jobBytes + optionBytes);
}

/** What the IDs of a summary add to it. */
export function bytesOfHashes(hashes: Uint32Array | undefined): number {
  return hashes === undefined ? 0 : jobBytes + evictedIdBytes * hashes.length;
}

/** Each key also has a time. */
export function bytesOfKeys(hashes: Uint32Array | undefined): number {
  return hashes === undefined ? 0 : bytesOfHashes(hashes) + jobBytes + 8 * hashes.length;
}

/** Whether evicting jobs that take this much would free at least a quarter of it. */
export function isWorthEvicting(bytes: number, standInCount = 1): boolean {
  return bytesOfSummary(0, standInCount) <= (3 * bytes) / 4;
}

export function loadedBytesMax({ loadedBytes, memoryBytes = Number.POSITIVE_INFINITY }: QueueLimits): number {
  return loadedBytes ?? memoryBytes / 4;
}

/** How many bytes of stored pages a replay keeps, so that they stay within `loadedBytesMax` once they are decoded. */
export function replayedBytesMax(limits: QueueLimits): number {
  return loadedBytesMax(limits) / pageExpansion;
}

/** The IDs of completed jobs get what unfinished jobs and results leave, and the newest are always kept. */
export function rememberedBytesMax({ memoryBytes = Number.POSITIVE_INFINITY }: QueueLimits, usedBytes: number): number {
  return Math.max(memoryBytes - usedBytes, memoryBytes / 16);
}

/** A queue that reads its whole backlog leaves the other half to delayed jobs and IDs. */
export function backlogBytesMax({ memoryBytes = Number.POSITIVE_INFINITY }: QueueLimits): number {
  return Math.floor(memoryBytes / 2);
}

/** How many entries each of the two generations of `SameTimes` has. Above the minimum, both take up to a 32nd of the memory. */
export function sameTimesMax({ memoryBytes = Number.POSITIVE_INFINITY }: QueueLimits): number {
  return Math.min(25_000, Math.max(1_000, memoryBytes / 64 / sameTimeBytes));
}

/** From metadata.version 22, only the summaries of evicted results are limited. */
export function evictedResultsBytesMax({ memoryBytes = ampleBytes }: QueueLimits): number {
  return memoryBytes / 2;
}

/** The limit of all results at metadata.version 21, where a broker that keeps them in memory can take over. */
export function resultsBytesMax({ memoryBytes = ampleBytes }: QueueLimits): number {
  return memoryBytes / 4;
}

/** The fraction of their limits that progress may use, and below metadata.version 21 also results and stack traces. */
export function keptShare({ memoryBytes = ampleBytes }: QueueLimits): number {
  return Math.min(1, memoryBytes / ampleBytes);
}
