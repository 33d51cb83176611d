/** Mutants of Work. */
import { WorkCall } from '@fleetmq/gateway/sim';
import { backends } from '../fleet/backends/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch } from './mutant.ts';

type Report = NonNullable<Parameters<WorkCall['poll']>[1]['reports']>[number];

const endsEarly = 'a job ends only after a worker has run it successfully';
const expires = 'retries, extensions and leaving let no lease expire';
const orderly = backends(3);

function changeReports(change: (report: Report) => Report | []): () => void {
  return method(WorkCall.prototype, 'poll').withArguments(([cursor, poll]) => [
    cursor,
    { ...poll, reports: (poll.reports ?? []).flatMap(change) },
  ]);
}

const completing = (kind: Report['kind']) => () =>
  changeReports((report) => (report.kind === kind ? { ...report, kind: 'completed' } : report));
const dropping = (kind: Report['kind']) => () => changeReports((report) => (report.kind === kind ? [] : report));

function completingUndelivered(): () => void {
  const real = WorkCall.prototype.poll;
  async function poll(this: WorkCall, ...[cursor, request]: Parameters<typeof real>): ReturnType<typeof real> {
    if (request.jobsMax !== undefined) {
      const { jobs } = await real.call(this, cursor, { jobsMax: 0 });
      const reports = jobs.map(
        ({ partition, offset }): Report => ({ partition, offset: Number(offset), kind: 'completed' }),
      );
      await real.call(this, { ...cursor, requestId: cursor.requestId + 1 }, { reports });
    }
    return await real.call(this, cursor, request);
  }
  return patch(WorkCall.prototype, 'poll', () => poll);
}

export const workMutants: readonly FleetMutant[] = [
  {
    name: 'work-completes-failed-jobs',
    about: 'Work completes every job of its cursor, also those that are listed as failed',
    caughtBy: endsEarly,
    fixed: orderly,
    apply: completing('failed'),
  },
  {
    name: 'work-extend-completes',
    about: "extend completes the cursor's jobs, like any other call",
    caughtBy: endsEarly,
    fixed: orderly,
    apply: completing('running'),
  },
  {
    name: 'work-retry-completes-next-jobs',
    about: 'Work completes all that its worker holds, so a retry completes the jobs of the lost response',
    caughtBy: endsEarly,
    fixed: orderly,
    apply: completingUndelivered,
  },
  {
    name: 'work-extend-ignored',
    about: 'extend does not reach the coordinator',
    caughtBy: expires,
    fixed: orderly,
    apply: dropping('running'),
  },
  {
    name: 'work-releases-nothing',
    about: 'released jobs, and those of a call that a leaving worker has abandoned, keep their leases',
    caughtBy: expires,
    fixed: orderly,
    apply: dropping('released'),
  },
  {
    name: 'work-hides-lost-jobs',
    about: 'Work does not say that a lease had ended before its cursor came back',
    caughtBy: 'a completed job runs again only if its worker was told',
    fixed: backends(1),
    apply: () => method(WorkCall.prototype, 'run').withAwaited((worked) => ({ ...worked, lost: [] })),
  },
];
