/**
 * Reports a worker's PollJobs and PollQueues calls to the ledgers from beneath the client, which does not expose the time
 * of each try or the verdict on each report.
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
  PollQueuesRequestSchema,
  PollQueuesResponseSchema,
  QueueService,
} from '@fleetmq/gen/client/queue';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { LaneTransport } from '@fleetmq/rpc';
import { graceMs } from '../clients/suspicions.ts';
import { type FleetWorld, queueName } from '../world.ts';
import type { QueueContext } from './context.ts';
import { HeldSuspects } from './held-suspects.ts';
import type { JobLedger, Outcome, TrackedLease } from './ledger.ts';
import { backoffMs } from './seed.ts';

const outcomes: Readonly<Record<number, Outcome>> = {
  [JobOutcome.COMPLETED]: 'completed',
  [JobOutcome.FAILED]: 'failed',
  [JobOutcome.REJECTED]: 'rejected',
  [JobOutcome.RELEASED]: 'released',
};

/** Observes one incarnation of a worker. Its queues share the worker's ID, but each counts its own requests. */
export class PollTap {
  /** Empty until the first request. */
  workerId = '';
  readonly #world: FleetWorld;
  readonly #queues = new Map<string, QueueTap>();

  /** `ledgers` has the ledger of each queue that the worker may serve. */
  constructor({ world, seed }: QueueContext, ledgers: ReadonlyMap<string, JobLedger>) {
    const suspects = new HeldSuspects(world);
    this.#world = world;
    for (const [queue, ledger] of ledgers) {
      const hasDefaultLease = queue === queueName && seed.hasDefaultLease === true;
      this.#queues.set(queue, new QueueTap(world, ledger, suspects, hasDefaultLease));
    }
  }

  attach(lane: LaneTransport): void {
    const real = lane.rawUnary.bind(lane);
    const rawUnary: LaneTransport['rawUnary'] = (method, bytes, call) => {
      const send = (): Promise<Uint8Array> => real(method, bytes, call);
      if (method === QueueService.method.pollJobs) return this.#pollJobs(bytes as Uint8Array, send);
      if (method === QueueService.method.pollQueues) return this.#pollQueues(bytes as Uint8Array, send);
      return send();
    };
    Object.assign(lane, { rawUnary });
  }

  async #pollJobs(bytes: Uint8Array, send: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const sentMs = this.#world.scheduler.time.nowMs;
    const request = fromBinary(PollJobsRequestSchema, bytes);
    this.workerId = request.workerId;
    this.#tapOf(request).onRequest(request);
    const response = await send();
    this.#tapOf(request).onResponse(request, fromBinary(PollJobsResponseSchema, response), sentMs);
    return response;
  }

  async #pollQueues(bytes: Uint8Array, send: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const { scheduler, counts } = this.#world;
    const sentMs = scheduler.time.nowMs;
    const { polls } = fromBinary(PollQueuesRequestSchema, bytes);
    const counter = `jobs: joint polls of ${polls.length > 1 ? 'several queues' : 'one queue'}`;
    for (const poll of polls) this.#tapOf(poll).onRequest(poll);
    const response = await send().catch((error: unknown) => {
      counts.add(`${counter} without a response`);
      throw error;
    });
    counts.add(counter);
    for (const [index, polled] of fromBinary(PollQueuesResponseSchema, response).responses.entries()) {
      const poll = polls[index] as PollJobsRequest;
      if (polled.errorCode !== ErrorCode.OK) counts.add('jobs: polls refused in a joint poll');
      this.#tapOf(poll).onResponse(poll, polled, sentMs);
    }
    return response;
  }

  #tapOf({ queue }: PollJobsRequest): QueueTap {
    return this.#queues.get(queue) as QueueTap;
  }
}

/** Observes a worker's polls of one queue. */
class QueueTap {
  readonly #world: FleetWorld;
  readonly #ledger: JobLedger;
  readonly #suspects: HeldSuspects;
  readonly #hasDefaultLease: boolean;
  /** By `receiptOf`. */
  readonly #leases = new Map<string, TrackedLease>();
  /** The wall-clock time of each request's first try, by request ID. */
  readonly #firstTries = new Map<number, number>();

  constructor(world: FleetWorld, ledger: JobLedger, suspects: HeldSuspects, hasDefaultLease: boolean) {
    this.#world = world;
    this.#ledger = ledger;
    this.#suspects = suspects;
    this.#hasDefaultLease = hasDefaultLease;
  }

  onRequest({ requestId, reports }: PollJobsRequest): void {
    if (!this.#firstTries.has(requestId)) this.#firstTries.set(requestId, this.#ledger.wallMs);
    for (const report of reports) this.#onReport(report);
  }

  #onReport(report: JobReport): void {
    const lease = this.#leaseOf(report);
    const outcome = report.postponed ? 'postponed' : outcomes[report.outcome];
    if (outcome === undefined || lease.settlement !== undefined) return;
    const delayMs = durationFromProto(report.retryAfter, 'retry_after') ?? lease.job.own?.backoff ?? backoffMs;
    this.#ledger.settles(lease, outcome, delayMs, new TextDecoder().decode(report.result));
  }

  onResponse({ requestId, reports }: PollJobsRequest, response: PollJobsResponse, sentMs: number): void {
    if (response.errorCode !== ErrorCode.OK) return;
    // A suspect is sure only of its grace period, which may start while a deposed coordinator still extends its leases.
    const leaseMs = this.#hasDefaultLease
      ? graceMs - queueLeaderLeaseMs
      : (durationFromProto(response.lease, 'lease') ?? 0);
    for (const [index, report] of reports.entries()) {
      const isRefused = response.refusedReports.includes(index);
      if (report.outcome === JobOutcome.RUNNING) this.#suspects.onExtensionResponse(this.#leaseOf(report), isRefused);
      if (isRefused) this.#world.counts.add('jobs: reports refused');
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
        firstTryWallMs: this.#firstTries.get(requestId) as number,
      });
      if (job.expiredLeases > 0) this.#world.counts.add('jobs: leased after an expiry');
      this.#ledger.holds(lease, sentMs, leaseMs);
      this.#suspects.onLeased(lease, this.#ledger);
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
