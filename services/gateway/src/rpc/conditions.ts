/**
 * ConditionService: the conditions of all nodes, as far as the caller may describe their subjects. A caller that may describe
 * the cluster also gets a summary of the other unhealthy ones, which must never contain their subjects' names.
 */
import { create } from '@bufbuild/protobuf';
import { timestampMs } from '@bufbuild/protobuf/wkt';
import { type Condition, ConditionSchema, ConditionService, Severity } from '@fleetmq/gen/client/conditions';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import type { Rights } from '@fleetmq/security';
import { rightsOf } from '@fleetmq/security/gate';
import { hiddenFinding, sortConditions } from '@fleetmq/shared';
import type { ConditionCollector } from '../shell/conditions/collect.ts';

const perCodeMax = 100;
const conditionsMax = 1_000;

export function conditionRoutes(collector: ConditionCollector): ServiceRoutes {
  return typedRoutes(ConditionService, {
    async listConditions({ callerTimeMs }, call) {
      const visible = visibleConditions(rightsOf(call), await collector.collect(Number(callerTimeMs)));
      const sorted = sortConditions(visible, ({ severity }) => severity === Severity.ERROR);
      const byCode = Map.groupBy(sorted, ({ code }) => code);
      return { conditions: [...byCode.values()].flatMap((all) => all.slice(0, perCodeMax)).slice(0, conditionsMax) };
    },
  });
}

/** The summaries come first, so that the limit per code never drops them. */
export function visibleConditions(rights: Rights, conditions: readonly Condition[]): Condition[] {
  const visible = conditions.filter((each) => mayDescribe(rights, each));
  if (!rights.allows('DESCRIBE', 'cluster', '*')) return visible;
  const hidden = conditions.filter((each) => each.unhealthy && !mayDescribe(rights, each));
  const alike = Map.groupBy(hidden, ({ code, subject }) => `${code} ${typeOf(subject)}`);
  return [...Array.from(alike.values(), summaryOf), ...visible];
}

/** Copies only the fields that cannot contain a name. The code may be that of a later release. */
function summaryOf(alike: readonly Condition[]): Condition {
  const startOf = ({ startTime }: Condition): number => (startTime === undefined ? 0 : timestampMs(startTime));
  const oldest = alike.reduce((left, right) => (startOf(right) < startOf(left) ? right : left));
  const { code, severity, source, startTime, runbook, unhealthy } = oldest;
  const count = new Set(alike.map(({ subject }) => subject)).size;
  const finding = hiddenFinding(code, typeOf(oldest.subject), count);
  return create(ConditionSchema, { ...finding, severity, source, startTime, runbook, unhealthy });
}

function typeOf(subject: string): string {
  return subject.split(' ', 1)[0] as string;
}

const resourceTypes = { topic: 'topic', queue: 'topic', group: 'group', transaction: 'transactional_id' } as const;

function mayDescribe(rights: Rights, { subject }: Condition): boolean {
  const type = typeOf(subject);
  return Object.hasOwn(resourceTypes, type)
    ? rights.allows('DESCRIBE', resourceTypes[type as keyof typeof resourceTypes], subject.slice(type.length + 1))
    : rights.allows('DESCRIBE', 'cluster', '*');
}
