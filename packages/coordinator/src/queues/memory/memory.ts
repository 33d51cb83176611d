/**
 * Estimates the memory that a queue's objects take, and divides `memoryBytes` among its uses. The limit matters beyond one
 * process: a coordinator needs the same memory again after a restart, so reading more jobs than fit would crash it at every
 * start.
 *
 * Invariant: only unfinished jobs can stop a queue from reading. The IDs of finished jobs are forgotten early instead, because
 * they expire only as the reader advances, and so would stop it permanently.
 */
import type { Job, QueueLimits } from '../values.ts';

/** A job without a key or an ID. memory.test.ts compares these estimates with V8's heap. */
const jobBytes = 192;
const idBytes = 80;
/** What rare fields add to a job, because V8 stores properties that are added later outside the object. */
const optionBytes = 48;
/** This is more than one byte, because under load a broker with long IDs takes more memory than its heap shows. */
const idCharacterBytes = 1.5;
/** A job with a key and a UUID. */
export const typicalJobBytes = 330;
/** The wait list of a key that has a due job, including its entry in the scheduler's map. */
export const waitListBytes = 112;
/** What a wait list adds once it has a second job: two heaps. */
export const blockedListBytes = 384;
/** A page without its jobs and its summary. */
export const pageBytes = 256;
/** A page's summary without its stand-ins and IDs. */
const summaryBytes = 512;
/**
 * One ID of an evicted job: its hash in the page's summary, and its entry in `EvictedIds`, including that array's spare capacity.
 */
export const evictedIdBytes = 16;
/** What stays in memory of a value that a handler has saved with `updateValue`. */
export const updatedValueBytes = 192;
/** A kept result with its entries in two maps, but without its bytes and its ID. */
export const keptResultBytes = 400;
/** A block of results without its contents. In a quiet queue, each result has its own block. */
export const resultBlockBytes = 200;
/** An evicted block with its summary, and what each result adds to that. */
export const evictedBlockBytes = 640;
export const evictedResultBytes = 21;
/** An entry of `SameTimes` with a bucket of its own. */
export const sameTimeBytes = 256;
/** A page's jobs take at most this many times as much memory as the page's stored record. */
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

/** Returns what the hashes of IDs add to a page's summary. */
export function bytesOfHashes(hashes: Uint32Array | undefined): number {
  return hashes === undefined ? 0 : jobBytes + evictedIdBytes * hashes.length;
}

/** Returns what the keys of unlisted jobs add to a page's summary. Each has a hash and a time. */
export function bytesOfKeys(hashes: Uint32Array | undefined): number {
  return hashes === undefined ? 0 : bytesOfHashes(hashes) + jobBytes + 8 * hashes.length;
}

/** Whether evicting jobs that take `bytes` would free at least a quarter of that, after their summary is subtracted. */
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

/**
 * Returns the memory for the IDs of finished jobs. They get what other uses leave, and at least a sixteenth, so the newest are
 * always kept.
 */
export function rememberedBytesMax({ memoryBytes = Number.POSITIVE_INFINITY }: QueueLimits, usedBytes: number): number {
  return Math.max(memoryBytes - usedBytes, memoryBytes / 16);
}

/** Returns the memory for reading the whole backlog. That is half, so that the rest is left for delayed jobs and IDs. */
export function backlogBytesMax({ memoryBytes = Number.POSITIVE_INFINITY }: QueueLimits): number {
  return Math.floor(memoryBytes / 2);
}

/**
 * Returns the number of entries in each of the two generations of `SameTimes`. Above the minimum, both together take at most 1/32
 * of the memory.
 */
export function sameTimesMax({ memoryBytes = Number.POSITIVE_INFINITY }: QueueLimits): number {
  return Math.min(25_000, Math.max(1_000, memoryBytes / 64 / sameTimeBytes));
}

/** Returns the memory for the summaries of evicted results, which is the only limit on results. */
export function evictedResultsBytesMax({ memoryBytes = ampleBytes }: QueueLimits): number {
  return memoryBytes / 2;
}

/** Returns the fraction to which a small `memoryBytes` reduces the limit on progress. */
export function keptShare({ memoryBytes = ampleBytes }: QueueLimits): number {
  return Math.min(1, memoryBytes / ampleBytes);
}
