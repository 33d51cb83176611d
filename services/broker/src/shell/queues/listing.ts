/** Lists a queue's jobs in pages, wherever they are: in memory, evicted, unread or among the results. It returns only committed state. */
import {
  allStatuses,
  hasStatus,
  type JobPosition,
  type JobStatus,
  jobResponseBytes,
  type LoadedResults,
  type Lookup,
  newestFirst,
  type ResultBlock,
  type ResultCursor,
} from '@fleetmq/coordinator';
import type { JobView } from '../../wire/queue.ts';
import { isDuplicate, type UnreadJob } from './backlog.ts';
import { type FoundJob, requireResults, sizeOfEnded, unreadView, viewOf } from './following.ts';
import type { QueueRunner } from './queue-runner.ts';

export interface JobQuery {
  readonly status: JobStatus | undefined;
  readonly start: JobPosition;
  readonly limit: number;
  readonly omitsRecords: boolean;
  readonly signal: AbortSignal;
}

export interface JobPage<Cursor = JobPosition> {
  readonly jobs: readonly FoundJob[];
  readonly next: Cursor | undefined;
}

interface Listed extends ResultCursor {
  readonly view: FoundJob;
}

/** One call searches this much of the backlog, and the caller continues with the next page. */
const searchedBytesMax = 4 * 1_048_576;

export async function listJobs(runner: QueueRunner, query: JobQuery): Promise<JobPage> {
  await runner.catchUp();
  const page = new PageBuilder(runner, query);
  for (let { partition, offset } = query.start; partition < runner.readers.length; partition++, offset = 0) {
    // The queue reads on meanwhile. A job that it reads is still found in the log, and then looked up.
    const cursor = runner.queue.table.cursor(partition);
    await page.addRead(partition, offset, cursor);
    await page.addUnread(partition, Math.max(offset, cursor));
  }
  await runner.commit();
  const { views, next } = page;
  if (query.omitsRecords) return { jobs: views.map((view) => ({ ...view, record: undefined, stack: '' })), next };
  const jobs = await runner.withRecords(views, jobResponseBytes);
  const last = (jobs.at(-1) ?? views.at(-1))?.job;
  return { jobs, next: views[views.findIndex(({ job }) => job === last) + 1]?.job ?? next };
}

/** Throws INVALID_CONFIG unless the queue keeps results. */
export async function listCompleted(
  runner: QueueRunner,
  start: ResultCursor | undefined,
  { limit, omitsRecords }: Pick<JobQuery, 'limit' | 'omitsRecords'>,
): Promise<JobPage<ResultCursor>> {
  requireResults(runner);
  const { results, operations } = runner.queue;
  const moment = runner.moment();
  // The newest so far. Once they fill the page, the last one starts the next page.
  let listed: Listed[] = [];
  let next: ResultCursor | undefined;
  const addBlock = ({ completed }: LoadedResults): void => {
    for (const result of completed(moment, start)) {
      const { finishedMs, partition, offset, id } = result;
      const view = { ...viewOf(runner, { kind: 'completed', at: { partition, offset }, result }), id };
      listed.push({ finishedMs, partition, offset, view: omitsRecords ? { ...view, result: undefined } : view });
    }
    listed = withoutRepeats(listed.sort(newestFirst));
    const length = fittingCount(listed, limit);
    next = listed[length];
    listed.splice(length + 1);
  };
  const blocks = results.index.blocks().filter(({ firstMs }) => start === undefined || firstMs <= start.finishedMs);
  const isTooOld = ({ lastMs }: ResultBlock): boolean => next !== undefined && lastMs < next.finishedMs;
  await runner.pager.runEach(blocks, (block) => operations.results(block).andThen(addBlock), isTooOld);
  await runner.commit();
  return { jobs: listed.filter((each) => each !== next).map(({ view }) => view), next };
}

/** A merge or a failover can put a result in two blocks. */
function withoutRepeats(sorted: readonly Listed[]): Listed[] {
  return sorted.filter((each, index) => index === 0 || newestFirst(each, sorted[index - 1] as Listed) !== 0);
}

function fittingCount(listed: readonly Listed[], limit: number): number {
  let bytes = 0;
  for (const [index, { view }] of listed.entries()) {
    if (index >= limit || bytes >= jobResponseBytes) return index;
    bytes += sizeOfEnded(view);
  }
  return listed.length;
}

/** Collects one page of unfinished jobs, until it has a `next` position. */
class PageBuilder {
  readonly views: JobView[] = [];
  next: JobPosition | undefined;
  readonly #runner: QueueRunner;
  readonly #query: JobQuery;
  readonly #statuses: readonly JobStatus[];
  #bytes = 0;
  #searchedBytes = 0;

  constructor(runner: QueueRunner, query: JobQuery) {
    this.#runner = runner;
    this.#query = query;
    this.#statuses = query.status === undefined ? allStatuses : [query.status];
  }

  async addRead(partition: number, startOffset: number, endOffset: number): Promise<void> {
    const { queue, pager } = this.#runner;
    for (const page of queue.table.pagesOf(partition, startOffset, endOffset)) {
      if (this.next !== undefined) return;
      if (!hasStatus(queue, page, this.#statuses)) continue;
      const addPage = queue.operations.jobsOf(page, this.#statuses).andThen((jobs) => {
        for (const { job } of jobs) {
          if (job.offset >= startOffset && job.offset < endOffset) this.#add({ ...this.#runner.view(job), id: job.id });
        }
      });
      await pager.run(addPage);
    }
  }

  async addUnread(partition: number, startOffset: number): Promise<void> {
    const reader = this.#runner.readers[partition];
    // An unread job is waiting or delayed.
    if (reader === undefined || this.#query.status === 'running' || this.#query.status === 'dead') return;
    // A partition that cannot be read must not look empty, and `catchUp` does not wait for one that is slow.
    if (this.next === undefined) await reader.findEnd();
    for (let offset = startOffset; this.next === undefined && offset < reader.highWatermark;) {
      if (this.#searchedBytes >= searchedBytesMax) {
        this.next = { partition, offset };
        return;
      }
      const { jobs, bytes, nextOffset } = await reader.peek(offset);
      const candidates = this.#query.status === 'delayed' ? jobs.filter(({ fields }) => fields.dueMs !== 0) : jobs;
      for (const unread of candidates) if (this.next === undefined) await this.#addPeeked(unread);
      this.#searchedBytes += bytes;
      offset = nextOffset;
    }
  }

  async #addPeeked(unread: UnreadJob): Promise<void> {
    const runner = this.#runner;
    const { fields } = unread;
    const search = { signal: this.#query.signal, scans: false };
    const isRepeated = fields.id !== '' && (await runner.backlogIds.isRepeated(fields, search.signal));
    if (isRepeated && (await isDuplicate(runner, fields, search))) return;
    const add = ({ foreseen: fate }: Lookup): void => {
      // A duplicate has the fate of its original, which is listed at its own position.
      if (fate.at.partition !== fields.partition || fate.at.offset !== fields.offset) return;
      if (fate.kind === 'unfinished' || fate.kind === 'dead') this.#add({ ...runner.view(fate.at), id: fate.at.id });
      if (fate.kind !== 'unread') return;
      const view = unreadView(runner, unread);
      // A job with an invalid header counts as waiting until it is read.
      this.#add({ ...view, id: fields.id, status: view.status === 'dead' ? 'waiting' : view.status });
    };
    await runner.pager.run(runner.queue.operations.lookup(fields, runner.moment(), fields).andThen(add));
  }

  #add(view: JobView): void {
    const { limit, omitsRecords } = this.#query;
    if (this.next !== undefined || !this.#statuses.includes(view.status as JobStatus)) return;
    if (this.views.length >= limit || this.#bytes >= jobResponseBytes) {
      this.next = view.job;
      return;
    }
    this.views.push(view);
    this.#bytes += view.error.length + (omitsRecords ? 0 : view.stack.length + (view.record?.length ?? 0));
  }
}
