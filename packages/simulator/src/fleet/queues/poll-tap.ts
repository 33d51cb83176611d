/**
 * Reports a worker's PollJobs calls to the ledger from beneath the client, which does not expose the time of each try
 * or the verdict on each report.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { queueLeaderLeaseMs } from '@fleetmq/coordinator';
import {
  JobOutcome,
  type JobPosition,
  type JobReport,
  type PollJobsRequest,
  PollJobsRequestSchema,
  type PollJobsResponse,
  PollJobsResponseSchema,
  QueueService,
} from '@fleetmq/gen/client/queue';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { LaneTransport } from '@fleetmq/rpc';
import { graceMs } from '../clients/suspicions.ts';
import type { FleetWorld } from '../world.ts';
import type { QueueContext } from './context.ts';
import type { JobLedger, Outcome, TrackedLease } from './ledger.ts';
import { backoffMs } from './seed.ts';

const outcomes: Readonly<Record<number, Outcome>> = {
  [JobOutcome.COMPLETED]: 'completed',
  [JobOutcome.FAILED]: 'failed',
  [JobOutcome.REJECTED]: 'rejected',
  [JobOutcome.RELEASED]: 'released',
};

/** Observes one incarnation of a worker. */
export class PollTap {
  /** Empty until the first request. */
  workerId = '';
  readonly #world: FleetWorld;
  readonly #ledger: JobLedger;
  readonly #hasDefaultLease: boolean;
  /** By `receiptOf`. */
  readonly #leases = new Map<string, TrackedLease>();
  /** The wall-clock time of each request's first try, by request ID. */
  readonly #firstTries: number[] = [];

  constructor({ world, ledger, seed }: QueueContext) {
    this.#hasDefaultLease = seed.hasDefaultLease === true;
    this.#world = world;
    this.#ledger = ledger;
  }

  attach(lane: LaneTransport): void {
    const real = lane.rawUnary.bind(lane);
    const rawUnary: LaneTransport['rawUnary'] = async (method, bytes, call) => {
      if (method !== QueueService.method.pollJobs) return await real(method, bytes, call);
      const sentMs = this.#world.scheduler.time.nowMs;
      const request = fromBinary(PollJobsRequestSchema, bytes as Uint8Array);
      this.workerId = request.workerId;
      this.#firstTries[request.requestId] ??= this.#ledger.wallMs;
      for (const report of request.reports) this.#onReport(report);
      const response = await real(method, bytes, call);
      this.#onResponse(request, fromBinary(PollJobsResponseSchema, response), sentMs);
      return response;
    };
    Object.assign(lane, { rawUnary });
  }

  #onReport(report: JobReport): void {
    const lease = this.#leaseOf(report);
    const outcome = report.postponed ? 'postponed' : outcomes[report.outcome];
    if (outcome === undefined || lease.settlement !== undefined) return;
    const delayMs = durationFromProto(report.retryAfter, 'retry_after') ?? lease.job.own?.backoff ?? backoffMs;
    this.#ledger.settles(lease, outcome, delayMs, new TextDecoder().decode(report.result));
  }

  #onResponse({ requestId, reports }: PollJobsRequest, response: PollJobsResponse, sentMs: number): void {
    if (response.errorCode !== ErrorCode.OK) return;
    // A suspect is sure only of its grace period, which may start while a deposed coordinator still extends its leases.
    const leaseMs = this.#hasDefaultLease
      ? graceMs - queueLeaderLeaseMs
      : (durationFromProto(response.lease, 'lease') ?? 0);
    for (const [index, report] of reports.entries()) {
      if (response.refusedReports.includes(index)) this.#world.counts.add('jobs: reports refused');
      else if (report.outcome === JobOutcome.RUNNING) this.#ledger.holds(this.#leaseOf(report), sentMs, leaseMs);
      else this.#ledger.confirmed(this.#leaseOf(report));
    }
    for (const job of response.jobs) {
      const position = { partition: job.partition, offset: Number(job.offset) };
      const lease = this.#ledger.leased(this.#ledger.jobOf(job.record?.value), position, {
        attempt: job.attempt,
        run: Number(response.run),
        expiredLeases: job.expiredLeases,
        requestedMs: sentMs,
        firstTryWallMs: this.#firstTries[requestId] as number,
      });
      if (job.expiredLeases > 0) this.#world.counts.add('jobs: leased after an expiry');
      this.#ledger.holds(lease, sentMs, leaseMs);
      this.#leases.set(receiptOf(job, requestId), lease);
    }
  }

  #leaseOf(report: JobReport): TrackedLease {
    return this.#leases.get(receiptOf(report, report.leaseRequestId)) as TrackedLease;
  }
}

function receiptOf({ partition, offset }: Pick<JobPosition, 'partition' | 'offset'>, requestId: number): string {
  return `${partition}/${offset} ${requestId}`;
}
