/** NodeConditionService, which controllers and brokers serve to gateways. It responds from memory, and needs no quorum. */
import { create } from '@bufbuild/protobuf';
import { durationFromMs, timestampFromMs } from '@bufbuild/protobuf/wkt';
import { ConditionSchema, Severity, type Condition as WireCondition } from '@fleetmq/gen/client/conditions';
import { type GatewayReport, NodeConditionService } from '@fleetmq/gen/controller/node_conditions';
import { type Clock, DomainError } from '@fleetmq/shared';
import type { Condition, Conditions } from '@fleetmq/shared/internal';
import { type ServiceRoutes, typedRoutes } from '../call/routes.ts';

export interface NodeConditionOptions {
  readonly conditions: Conditions;
  readonly clock: Clock;
  /** Returns the members of the quorum while this node leads it, and otherwise none. */
  readonly ledControllerIds?: () => number[];
  /** Brings slow sources up to date before a read. It must end within a second. */
  readonly refresh?: () => Promise<void>;
}

/** The most conditions in one gateway's report. */
export const reportedMax = 100;
const conditionsMax = 2_000;
const gatewaysMax = 1_000;
/** Gateways come and go without registering, so a silent one is forgotten after this long. */
const keptMs = 600_000;

export function nodeConditionRoutes(options: NodeConditionOptions): ServiceRoutes {
  const { conditions, clock, ledControllerIds = () => [], refresh } = options;
  /** By incarnation, with the longest silence first. */
  const reports = new Map<string, { readonly report: GatewayReport; readonly atMs: number }>();
  const forgetOld = (nowMs: number): void => {
    for (const [id, { atMs }] of reports) {
      if (reports.size <= gatewaysMax && nowMs - atMs < keptMs) return;
      reports.delete(id);
    }
  };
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
        reports.delete(incarnationId);
        reports.set(incarnationId, { report, atMs: clock.monotonicMs() });
        forgetOld(clock.monotonicMs());
      }
      return { leader: ledControllerIds().length > 0 };
    },
  });
}

export function conditionToProto({ severity, startTimeMs, ...fields }: Condition): WireCondition {
  return create(ConditionSchema, {
    ...fields,
    severity: severity === 'error' ? Severity.ERROR : Severity.WARNING,
    startTime: timestampFromMs(startTimeMs),
  });
}
