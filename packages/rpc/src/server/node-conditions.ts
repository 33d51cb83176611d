/** NodeConditionService, which controllers and brokers serve to gateways. It responds from memory, and needs no quorum. */
import { create } from '@bufbuild/protobuf';
import { durationFromMs, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { ConditionSchema, Severity, type Condition as WireCondition } from '@fleetmq/gen/client/conditions';
import { type GatewayReport, NodeConditionService } from '@fleetmq/gen/controller/node_conditions';
import {
  type Clock,
  type Condition,
  type Conditions,
  crashesAfter,
  crashFindings,
  DomainError,
  type Finding,
  peerClock,
  type Run,
  type Subject,
} from '@fleetmq/shared';
import { type ServiceRoutes, typedRoutes } from '../call/routes.ts';

export interface NodeConditionOptions {
  readonly conditions: Conditions;
  readonly clock: Clock;
  /** Returns the members of the quorum while this node leads it, and otherwise none. */
  readonly ledControllerIds?: () => number[];
  /** Brings slow sources up to date before a read. It must end within a second. */
  readonly refresh?: () => Promise<void>;
}

/** A gateway's newest report, and when its first and its newest one arrived. */
export interface KeptReport {
  readonly report: GatewayReport;
  readonly firstAtMs: number;
  readonly atMs: number;
}

/** The most conditions in one gateway's report. */
export const reportedMax = 100;
const conditionsMax = 2_000;
const gatewaysMax = 1_000;
/** Gateways come and go without registering, so a silent one is forgotten after this long. */
const keptMs = 600_000;

export function nodeConditionRoutes(options: NodeConditionOptions): ServiceRoutes {
  const { conditions, ledControllerIds = () => [], refresh } = options;
  const clock = peerClock(options.clock);
  /** By incarnation, with the longest silence first. */
  const reports = new Map<string, KeptReport>();
  const forgetOld = (nowMs: number): void => {
    for (const [id, { atMs }] of reports) {
      if (reports.size <= gatewaysMax && nowMs - atMs < keptMs) return;
      reports.delete(id);
    }
  };
  conditions.watch(() => {
    forgetOld(clock.monotonicMs());
    return ledControllerIds().length > 0 ? crashingGateways([...reports.values()]) : [];
  });
  return typedRoutes(NodeConditionService, {
    async readConditions() {
      await refresh?.();
      const nowMs = clock.monotonicMs();
      forgetOld(nowMs);
      return {
        conditions: conditions.list().slice(0, conditionsMax).map(conditionToProto),
        reports: Array.from(reports.values(), ({ report, atMs }) => ({
          ...report,
          age: durationFromMs(Math.floor(nowMs - atMs)),
        })),
        controllerIds: ledControllerIds(),
      };
    },
    reportConditions({ report }) {
      if (report === undefined || report.conditions.length > reportedMax)
        throw new DomainError('INVALID_REQUEST', `a report with at most ${reportedMax} conditions is required`);
      const { incarnationId, sequence } = report;
      if (sequence > (reports.get(incarnationId)?.report.sequence ?? 0n)) {
        const atMs = clock.monotonicMs();
        const firstAtMs = reports.get(incarnationId)?.firstAtMs ?? atMs;
        reports.delete(incarnationId);
        reports.set(incarnationId, { report, firstAtMs, atMs });
        forgetOld(atMs);
      }
      return { leader: ledControllerIds().length > 0, timeMs: BigInt(Math.floor(clock.wallMs())) };
    },
  });
}

/**
 * A gateway has no disk on which to count its crashes. One has crashed if it fell silent without saying that it was stopping,
 * and another then started under its name. Incarnations that overlap are different gateways that share a name.
 */
export function crashingGateways(reports: readonly KeptReport[]): Finding[] {
  const inOrder = reports.toSorted((left, right) => left.firstAtMs - right.firstAtMs);
  const lastRuns = new Map<Subject, Run & { readonly endMs: number }>();
  for (const { report, firstAtMs, atMs } of inOrder) {
    const subject = report.subject as Subject;
    const previous = lastRuns.get(subject);
    const crashes = previous !== undefined && previous.endMs <= firstAtMs ? crashesAfter(previous) : 0;
    lastRuns.set(subject, { crashes, durationMs: atMs - firstAtMs, hasStopped: report.stopping, endMs: atMs });
  }
  return [...lastRuns].flatMap(([subject, run]) => crashFindings(subject, run));
}

export function conditionToProto({ severity, startTimeMs, ...fields }: Condition): WireCondition {
  return create(ConditionSchema, {
    ...fields,
    severity: severity === 'error' ? Severity.ERROR : Severity.WARNING,
    startTime: timestampFromMs(startTimeMs),
  });
}
