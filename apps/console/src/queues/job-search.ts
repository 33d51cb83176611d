/**
 * Collects one screen of jobs. In a large queue, many of the cluster's pages hold no job in the wanted state. The first search
 * therefore shows what it has found so far, and later ones are spread over several polls while the last result stays on screen.
 */
import type { Client, CompletedJob, JobCursor, JobDescription, JobState } from '@fleetmq/client/web';
import { useRef, useState } from 'preact/hooks';
import { type Resource, useResource } from '../state/resource.ts';

export type ListedJob = JobDescription | CompletedJob;

export interface JobQuery {
  readonly name: string;
  readonly state: JobState | 'completed' | undefined;
  readonly from: JobCursor | undefined;
  /** How many such jobs there are, if that is known. The search ends when it has found them. */
  readonly count: number | undefined;
}

export interface JobSearch {
  readonly jobs: readonly ListedJob[];
  /** Where the search continues or, once it is complete, where the next screen starts. */
  readonly next: JobCursor | undefined;
  readonly isComplete: boolean;
}

/** A screen is polled, so it ends early if its values are large. */
const jobsMax = 50;
const bytesMax = 1024 * 1024;
const callsPerPoll = 4;

async function searchFurther(
  { admin }: Client,
  { name, state, from, count = Number.POSITIVE_INFINITY }: JobQuery,
  search: JobSearch | undefined,
  signal: AbortSignal,
): Promise<JobSearch> {
  const found = search?.jobs ?? [];
  const options = { state, from: search?.next ?? from, limit: jobsMax - found.length, signal };
  const page = await admin.queues.jobPage(name, options);
  const jobs = [...found, ...page.jobs];
  const bytes = jobs.reduce((sum, job) => sum + (contentOf(job)?.length ?? 0), 0);
  const isFull = jobs.length >= jobsMax || bytes >= bytesMax;
  const next = jobs.length === count || (jobs.length > count && !isFull) ? undefined : page.next;
  return { jobs, next, isComplete: isFull || next === undefined };
}

/** A completed job's result, or another job's value. */
export function contentOf(job: ListedJob): Uint8Array | undefined {
  return job.state === 'completed' ? job.result : (job.value ?? undefined);
}

interface Polls {
  /** It changes when the screen does, and after the user has changed something. */
  readonly signal: AbortSignal;
  unfinished?: JobSearch | undefined;
  result?: JobSearch;
}

export function useJobSearch(query: JobQuery): Resource<JobSearch> {
  const key = JSON.stringify([query.name, query.state, query.from]);
  const polls = useRef<Polls | undefined>(undefined);
  const [progress, setProgress] = useState<{ key: string; search: JobSearch } | undefined>(undefined);
  const resource = useResource(key, async (client, signal) => {
    const own: Polls = polls.current?.signal === signal ? polls.current : { signal };
    polls.current = own;
    for (let calls = 1; ; calls++) {
      const search = await searchFurther(client, query, own.unfinished, signal);
      signal.throwIfAborted();
      own.unfinished = search.isComplete ? undefined : search;
      if (search.isComplete) {
        own.result = search;
        setProgress(undefined);
        return search;
      }
      if (own.result === undefined) setProgress({ key, search });
      else if (calls === callsPerPoll) return own.result;
    }
  });
  return progress?.key === key ? { ...resource, value: progress.search } : resource;
}
