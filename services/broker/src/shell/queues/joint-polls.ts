/**
 * Serves the polls of one PollQueues request. The queues of each partition of the state log share an append, and all those appends
 * happen in one step, so that the journal syncs them together.
 *
 * One queue must never hold up the others. A poll that fails or takes long therefore gets an error of its own, and its worker
 * repeats it as a PollJobs call, which is a retry if the poll has been applied.
 */
import { jobResponseBytes } from '@fleetmq/coordinator';
import { DomainError, isDomainError, type Timers } from '@fleetmq/shared';
import type { Polled } from '../../wire/queue.ts';
import { ignoreDomainError } from '../store/best-effort.ts';
import { type AppliedPoll, QueueRunner } from './queue-runner.ts';
import type { Poll } from './waiting-polls.ts';

export interface QueuePoll {
  readonly runner: QueueRunner;
  readonly poll: Poll;
}

interface Started {
  readonly index: number;
  readonly runner: QueueRunner;
  readonly applied: AppliedPoll;
}

/** How long the response waits for a slow queue. It is well below the time after which a worker counts a report as late. */
const slowMs = 1_000;

export const leftOut: DomainError = new DomainError(
  'NOT_AVAILABLE',
  'the poll would have delayed the others, or made the response too large: repeat it with PollJobs',
);

/** Resolves with an outcome for each poll. One that is already an error stays as it is. */
export async function pollTogether(
  polls: readonly (QueuePoll | DomainError)[],
  timers: Timers,
): Promise<(Polled | DomainError)[]> {
  const outcomes: (Polled | DomainError)[] = polls.map((each) => (isDomainError(each) ? each : leftOut));
  const respond = async ({ index, runner, applied }: Started, run: number): Promise<void> => {
    const polled = runner.responseTo(applied, run);
    const jobs = runner.lacksRecords(polled.jobs) ? await runner.withRecords(polled.jobs) : undefined;
    outcomes[index] = jobs === undefined ? polled : { ...polled, jobs };
  };
  const finish = async (ofHost: readonly Started[]): Promise<void> => {
    const run = await QueueRunner.commitAll([...new Set(ofHost.map(({ runner }) => runner))]);
    await Promise.all(ofHost.map((started) => respond(started, run).catch(ignoreDomainError)));
  };
  const byHost = Map.groupBy(applyEach(polls), ({ runner }) => runner.host);
  const finishing = Array.from(byHost.values(), (ofHost) => finish(ofHost).catch(ignoreDomainError));
  const slow = Promise.withResolvers<void>();
  const timer = timers.after(slowMs, slow.resolve);
  await Promise.race([Promise.all(finishing), slow.promise]).finally(() => timer.cancel());
  return [...outcomes];
}

/** Once the leased jobs fill a response, it leaves out the polls that ask for more. */
function applyEach(polls: readonly (QueuePoll | DomainError)[]): Started[] {
  const started: Started[] = [];
  let bytes = 0;
  for (const [index, each] of polls.entries()) {
    if (isDomainError(each) || (each.poll.maxJobs > 0 && bytes >= jobResponseBytes)) continue;
    const { runner, poll } = each;
    const applied = runner.apply(poll);
    for (const { record } of applied.jobs) bytes += record?.length ?? 0;
    started.push({ index, runner, applied });
  }
  return started;
}
