/** ConditionService: the conditions of all nodes, as far as the caller may describe their subjects. */
import { type Condition, ConditionService, Severity } from '@fleetmq/gen/client/conditions';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import type { Rights } from '@fleetmq/security';
import { rightsOf } from '@fleetmq/security/gate';
import { sortConditions } from '@fleetmq/shared/internal';
import type { ConditionCollector } from '../shell/conditions/collect.ts';

const perCodeMax = 100;
const conditionsMax = 1_000;

export function conditionRoutes(collector: ConditionCollector): ServiceRoutes {
  return typedRoutes(ConditionService, {
    async listConditions(_request, call) {
      const rights = rightsOf(call);
      const visible = (await collector.collect()).filter((condition) => mayDescribe(rights, condition));
      const sorted = sortConditions(visible, ({ severity }) => severity === Severity.ERROR);
      const byCode = Map.groupBy(sorted, ({ code }) => code);
      return { conditions: [...byCode.values()].flatMap((all) => all.slice(0, perCodeMax)).slice(0, conditionsMax) };
    },
  });
}

const resourceTypes = { topic: 'topic', queue: 'topic', group: 'group', transaction: 'transactional_id' } as const;

function mayDescribe(rights: Rights, { subject }: Condition): boolean {
  const [type = ''] = subject.split(' ', 1);
  return Object.hasOwn(resourceTypes, type)
    ? rights.allows('DESCRIBE', resourceTypes[type as keyof typeof resourceTypes], subject.slice(type.length + 1))
    : rights.allows('DESCRIBE', 'cluster', '*');
}
