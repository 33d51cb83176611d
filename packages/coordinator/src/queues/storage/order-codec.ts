/**
 * Encodes `QueuePage.order`, which has the fields that order.ts, same-times.ts and countdowns.ts keep for some of a page's jobs.
 *
 * The field is a sequence of varints. Each entry begins with the job's index in the page, and a word with the flags below. The
 * lowest two bits of that word are 1 plus the index of the intent's source, or 0 if there is no intent. These follow, if present:
 *
 *     the intent's time       as a signed difference from the job's due time
 *     the barrier's time      as a signed difference from the job's append time
 *     the barrier's offset    as a signed difference from the job's offset
 *     the length of the job's wait
 */
import { DomainError, type WireReader, WireWriter } from '@fleetmq/shared';
import { intentSources, type Job } from '../values.ts';
import { unzigzag, zigzag } from './zigzag.ts';

const flag = { barrier: 4, promoted: 8, keepsOffset: 16, wait: 32 } as const;

/** Returns undefined if no job has an entry. */
export function encodeOrder(jobs: readonly Job[]): Uint8Array | undefined {
  let run: WireWriter | undefined;
  for (let index = 0; index < jobs.length; index++) {
    const job = jobs[index] as Job;
    const word = wordOf(job);
    if (word === 0) continue;
    const { intent, barrier, waitMs } = job;
    run ??= WireWriter.transient(32 + 4 * jobs.length);
    run.varint(index).varint(word);
    if (intent !== undefined) run.varint(zigzag(job.dueMs - intent.timeMs));
    if (barrier !== undefined) {
      run.varint(zigzag(job.addedMs - barrier.addedMs));
      run.varint(zigzag(job.offset - barrier.offset));
    }
    if (waitMs) run.varint(waitMs);
  }
  return run?.finish();
}

function wordOf({ intent, barrier, isPromoted, keepsOffset, waitMs }: Job): number {
  return (
    (intent === undefined ? 0 : 1 + intentSources.indexOf(intent.source)) |
    (barrier === undefined ? 0 : flag.barrier) |
    (isPromoted ? flag.promoted : 0) |
    (keepsOffset ? flag.keepsOffset : 0) |
    (waitMs ? flag.wait : 0)
  );
}

/** Adds the entries to the page's jobs. Throws INVALID_REQUEST if they are malformed. */
export function readOrder(run: WireReader, jobs: readonly Job[]): void {
  while (!run.done) {
    const job = jobs[run.varint()];
    if (job === undefined)
      throw new DomainError('INVALID_REQUEST', 'the stored state of a queue refers to a missing job');
    const word = run.varint();
    const source = intentSources[(word & 3) - 1];
    if (source !== undefined) job.intent = { timeMs: job.dueMs - unzigzag(run.varint()), source };
    if (word & flag.barrier) {
      const addedMs = job.addedMs - unzigzag(run.varint());
      job.barrier = { addedMs, offset: job.offset - unzigzag(run.varint()) };
    }
    if (word & flag.wait) job.waitMs = run.varint();
    if (word & flag.promoted) job.isPromoted = true;
    if (word & flag.keepsOffset) job.keepsOffset = true;
  }
}
