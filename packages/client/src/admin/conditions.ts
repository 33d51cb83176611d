/** What is wrong with the cluster now, which a gateway collects from all nodes. */
import { ConditionService, Severity } from '@fleetmq/gen/client/conditions';
import { type CallBounds, checkBounds } from '../options/call-bounds.ts';
import type { AdminCalls } from './calls.ts';

/** One thing that is wrong with the cluster now. */
export interface Condition {
  /** Such as `DISK_FULL`. The manual lists the codes, and later releases add more. */
  readonly code: string;
  /** `error` means that calls are failing or data is at risk. */
  readonly severity: 'warning' | 'error';
  /** `cluster`, or a type and a name, such as `broker 1`, `topic orders` or `queue emails`. */
  readonly subject: string;
  /** The node that reports it, such as `broker 1`. */
  readonly source: string;
  /** When that node first saw it, in milliseconds since the Unix epoch. */
  readonly startTimeMs: number;
  readonly message: string;
  /** What to do about it. */
  readonly remedy: string;
  /** The path of the manual's section about it, which is also a URL relative to a gateway that serves the manual. */
  readonly runbook: string;
  /** The setting whose limit is the cause, or empty. */
  readonly setting: string;
  /** Whether it fails `fleetmq cluster health`: any error, and a warning that a node or replica is out of service. */
  readonly unhealthy: boolean;
}

/** The gateway needs up to 5 s while nodes are down. */
const attemptMinMs = 6_000;

export async function listConditions(calls: AdminCalls, given: CallBounds): Promise<Condition[]> {
  const { clientId, ports } = calls;
  // A clock that the application supplies need not be the machine's.
  const callerTimeMs = (): bigint => BigInt(ports.gatewayClock === undefined ? 0 : Math.floor(ports.clock.wallMs()));
  const { conditions } = await calls.idempotent(
    checkBounds('conditions()', given),
    (channel, call) =>
      channel.unary(ConditionService.method.listConditions, { clientId, callerTimeMs: callerTimeMs() }, call),
    attemptMinMs,
  );
  return conditions.map(
    ({ code, severity, subject, source, startTime, message, remedy, runbook, setting, unhealthy }) => ({
      code,
      severity: severity === Severity.WARNING ? 'warning' : 'error',
      subject,
      source,
      startTimeMs: Number(startTime?.seconds ?? 0) * 1_000 + (startTime?.nanos ?? 0) / 1e6,
      message,
      remedy,
      runbook,
      setting,
      unhealthy,
    }),
  );
}
