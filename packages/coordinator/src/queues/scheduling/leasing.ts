/**
 * Chooses the jobs for one response to a worker: by priority, and within a priority from each partition in turn. A worker holds
 * at most one suspect, which is a job that may be crashing its workers (`isSuspect`).
 *
 * Invariant: a job never overtakes one with a higher priority that is only waiting for its page or its record to be read.
 */
import { jobPriorityLevelsMax } from '@fleetmq/shared';
import type { Attempts } from '../jobs/attempts.ts';
import type { UpdatedValues } from '../jobs/updated-values.ts';
import { type Entry, isStandIn, isSuspect, type Job, type Lessee, type QueueMoment } from '../values.ts';
import type { JobIndex } from './job-index.ts';
import { rankOf } from './order.ts';

/** Returns the size of the job's record, or undefined if the record is not in memory and the job cannot be sent yet. */
export type SizeOfJob = (job: Job) => number | undefined;

interface LeaseRequest {
  readonly lessee: Lessee;
  readonly jobsMax: number;
  readonly moment: QueueMoment;
  readonly sizeOf: SizeOfJob;
  readonly isLoading: (job: Job) => boolean;
}

/** The size limit of the jobs in one response. Only a response with a single job may exceed it. */
export const jobResponseBytes = 1_048_576;

export class Leasing {
  readonly #index: JobIndex;
  readonly #values: UpdatedValues;
  readonly #attempts: Attempts;
  /** The partition whose turn it is. */
  #turn = 0;

  constructor(index: JobIndex, values: UpdatedValues, attempts: Attempts) {
    this.#index = index;
    this.#values = values;
    this.#attempts = attempts;
  }

  lease({ lessee, jobsMax, moment, sizeOf, isLoading }: LeaseRequest): Job[] {
    const { schedule, workers } = this.#index;
    const { suspects, runnable } = schedule;
    const jobs: Job[] = [];
    let bytes = 0;
    const take = (job: Entry | undefined, rank: number): boolean => {
      if (job === undefined || jobs.length >= jobsMax || rankOf(job) > rank || isStandIn(job)) return false;
      const size = sizeOf(job);
      if (size === undefined || (bytes > 0 && bytes + size > jobResponseBytes)) return false;
      bytes += size + job.error.length + (this.#values.get(job)?.length ?? 0);
      this.#attempts.start(job, lessee, moment);
      jobs.push(job);
      return true;
    };
    const wantsSuspect = suspects.size > 0 && !lessee.skipsSuspects;
    let takesSuspect = wantsSuspect && ![...(workers.get(lessee.workerId) ?? [])].some(isSuspect);
    const isAwaited = (job: Entry): boolean =>
      (takesSuspect || job.heap !== suspects) && (isStandIn(job) || isLoading(job));
    for (let rank = moment.settings.priorityLevels ? 1 : jobPriorityLevelsMax; ; rank++) {
      if (takesSuspect && take(suspects.first, rank)) takesSuspect = false;
      for (let misses = 0; misses < runnable.length && jobs.length < jobsMax;) {
        this.#turn = (this.#turn + 1) % runnable.length;
        misses = take(schedule.nextOf(this.#turn), rank) ? 0 : misses + 1;
      }
      if (rank === jobPriorityLevelsMax || rank >= schedule.rankMax) return jobs;
      if (schedule.next().some((job) => rankOf(job) <= rank && isAwaited(job))) return jobs;
    }
  }
}
