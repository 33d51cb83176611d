/**
 * One call of an end user, who sees only the jobs with its keys. Any other job is unknown, and so is one whose key cannot be found.
 * Keys are checked after the last read, in the same step as the state is used. No call waits for a job.
 */

import type { CancellableJob, Fate, JobPosition, Lookup, Operation } from '@fleetmq/coordinator';
import { isDomainError, jobsPerCallMax, type KeySelection, selectsKey } from '@fleetmq/shared';
import { grantedPartOf } from '../../domain/job-keys.ts';
import { jobWithId, newestWithId, onePeekBytes, peekAt, type UnreadJob } from './backlog.ts';
import type { IdSearch } from './backlog-ids.ts';
import { skippedOf } from './bulk-changes.ts';
import { checkDuplicate, describeJob, endedOf, endedView, type FoundJob, viewOf } from './following.ts';
import type { JobChange } from './management.ts';
import type { QueueRunner } from './queue-runner.ts';

/** The rest of the limit on cancellations in the backlog is for backends. */
const cancellationShare = 1 / 2;

export class OwnJobs {
  readonly #runner: QueueRunner;
  readonly #keys: KeySelection | 'all';
  readonly #search: IdSearch;
  /** The caller's jobs that were read from the log. */
  readonly #peeked = new Map<string, UnreadJob>();

  constructor(runner: QueueRunner, keys: KeySelection | 'all', signal: AbortSignal) {
    this.#runner = runner;
    this.#keys = keys;
    this.#search = { signal, scans: false };
  }

  async at(position: JobPosition): Promise<FoundJob | undefined> {
    await this.#peek([position]);
    const describe = (lookup: Lookup): Promise<FoundJob | undefined> =>
      describeJob(this.#runner, this.#fateOf(position, lookup), this.#peeked.get(nameOf(position)));
    const found = await this.#runner.pager.run(this.#lookup(position).andThen(describe));
    return found && this.#redact(found);
  }

  /** Returns the caller's job with the first of these IDs that has one. */
  async withId(ids: readonly string[]): Promise<FoundJob | undefined> {
    const { backlogIds } = this.#runner;
    await this.#runner.catchUp();
    for (const [index, id] of ids.entries()) {
      // Whether this fails must not depend on another user's ID.
      if (index > 0 && (await jobWithId(this.#runner, id))) await backlogIds.positionsOf(id, this.#search);
      const { position } = await newestWithId(this.#runner, id, this.#search);
      const found = position && (await this.at(position));
      if (found !== undefined) return found;
    }
    await this.#runner.commit();
    return undefined;
  }

  /** Returns false for a job that is not the caller's. */
  async isDuplicate(position: JobPosition): Promise<boolean> {
    await this.#peek([position]);
    // Whether the check fails must not depend on another user's job.
    return (await this.#loadAndCheck(position)) && (await checkDuplicate(this.#runner, position, this.#search));
  }

  /** Returns the jobs that have ended or are unknown. */
  async ended(positions: readonly JobPosition[]): Promise<FoundJob[]> {
    const runner = this.#runner;
    await this.#peek(positions);
    const find = (at: JobPosition, lookup: Lookup): FoundJob | undefined =>
      this.#fateOf(at, lookup) ? endedView(runner, at, lookup) : viewOf(runner, { kind: 'unknown', at });
    const ended = await endedOf(runner, positions, (at) => this.#lookup(at).andThen((lookup) => find(at, lookup)));
    await runner.commit();
    return ended.map((job) => this.#redact(job));
  }

  /** Like `changeJobs`. */
  async cancel(positions: readonly JobPosition[], skipsRunning: boolean): Promise<JobChange> {
    const runner = this.#runner;
    const { queue, readers } = runner;
    await runner.catchUp();
    await this.#peek(positions);
    const sharedIds = await this.#sharedIds();
    const endOffsets = readers.map(({ highWatermark }) => highWatermark);
    const cancelOwn = (position: JobPosition, { job, cancel }: CancellableJob, lookup: Lookup): boolean => {
      const fields = job ?? this.#peeked.get(nameOf(position))?.fields;
      if (fields === undefined || this.#fateOf(position, lookup) === undefined || (skipsRunning && job?.lease))
        return false;
      const isAlone = job === undefined && sharedIds.has(fields.id);
      return cancel(isAlone ? { ...fields, id: '' } : fields, endOffsets, cancellationShare);
    };
    const skipped = await skippedOf(runner, positions, (at) =>
      queue.operations
        .cancellable(at)
        .and(this.#lookup(at))
        .andThen((loaded) => cancelOwn(at, ...loaded)),
    );
    runner.announceCancellations();
    runner.wake();
    await runner.commit();
    return { count: positions.length - skipped.length, skipped };
  }

  /** A cancellation also drops the unread jobs with the same ID, and a backend may have given that to another user's job. */
  async #sharedIds(): Promise<Set<string>> {
    const { backlogIds } = this.#runner;
    const ids = new Set([...this.#peeked.values()].flatMap(({ fields }) => fields.id || []));
    const positions = new Map<string, JobPosition[]>();
    try {
      for (const id of ids) positions.set(id, await backlogIds.positionsOf(id, this.#search));
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return ids;
    }
    await this.#peek([...positions.values()].flat().slice(0, jobsPerCallMax));
    const shared = new Set<string>();
    for (const [id, all] of positions) {
      for (const at of all) if (!shared.has(id) && !(await this.#loadAndCheck(at))) shared.add(id);
    }
    return shared;
  }

  /** Reads the records of the jobs that are unread, or unfinished without a kept key. */
  async #peek(positions: readonly JobPosition[]): Promise<void> {
    const isMissing = ({ job, fate }: Lookup): boolean =>
      job ? job.key !== 0 && job.keyText === undefined : fate.kind === 'unread';
    const missing: JobPosition[] = [];
    for (const at of positions) {
      if (!this.#peeked.has(nameOf(at)) && (await this.#runner.pager.run(this.#lookup(at).andThen(isMissing))))
        missing.push(at);
    }
    for await (const job of peekAt(this.#runner, missing, onePeekBytes)) {
      if (this.#covers(grantedPartOf(job.record.key))) this.#peeked.set(nameOf(job.fields), job);
    }
  }

  /** Returns undefined unless the job is the caller's, and so is its original if it is a duplicate. */
  #fateOf(position: JobPosition, { foreseen, keyText, foreseenKeyText }: Lookup): Fate | undefined {
    return this.#owns(position, keyText) && this.#owns(foreseen.at, foreseenKeyText) ? foreseen : undefined;
  }

  #loadAndCheck(position: JobPosition): Promise<boolean> {
    return this.#runner.pager.run(this.#lookup(position).andThen(({ keyText }) => this.#owns(position, keyText)));
  }

  #lookup(position: JobPosition): Operation<Lookup> {
    const runner = this.#runner;
    return runner.queue.operations.lookup(position, runner.moment(), this.#peeked.get(nameOf(position))?.fields);
  }

  #owns(position: JobPosition, key: string | undefined): boolean {
    return this.#covers(key ?? '') || (key === undefined && this.#peeked.has(nameOf(position)));
  }

  #covers(key: string): boolean {
    return this.#keys === 'all' || selectsKey(this.#keys, key);
  }

  /** Hides what describes the backend instead of the job. */
  #redact(job: FoundJob): FoundJob {
    if (this.#keys === 'all') return job;
    return { ...job, stack: '', workerId: '', error: job.error.replace(/^(the lease expired): .*/s, '$1') };
  }
}

function nameOf({ partition, offset }: JobPosition): string {
  return `${partition}:${offset}`;
}
