/**
 * Makes every unary call that is harmless to repeat wait for the memory of its response. The responses of the others are refused if
 * the budget is full.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { QueueService } from '@fleetmq/gen/client/queue';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { type RawRoute, type RawUnaryHandler, type ServiceRoutes, traitsOf, typedAsRaw } from '@fleetmq/rpc';
import type { Budgets } from '../shell/budgets.ts';

/** A repeated poll of the same worker gets the same jobs. */
const polls: readonly DescMethod[] = [
  MessageService.method.work,
  QueueService.method.pollJobs,
  QueueService.method.pollQueues,
];

/** The result belongs behind the gate, so that a caller's quota is charged once. */
export function withWaitingRawReads(routes: ServiceRoutes, budgets: Budgets): ServiceRoutes {
  return { ...routes, raw: routes.raw.map((route) => waiting(route, budgets)) };
}

/** Serves the typed reads as raw ones, whose responses have a size. `routes` must be behind the gate already. */
export function withWaitingTypedReads(routes: ServiceRoutes, budgets: Budgets): ServiceRoutes {
  const reads = typedAsRaw(routes).filter(({ method }) => isRepeatable(method));
  return { ...routes, raw: [...routes.raw, ...reads.map((route) => waiting(route, budgets))] };
}

function isRepeatable(method: DescMethod): boolean {
  return method.methodKind === 'unary' && (traitsOf(method).hasRetryPolicy === true || polls.includes(method));
}

function waiting(route: RawRoute, budgets: Budgets): RawRoute {
  if (route.kind !== 'unary' || !isRepeatable(route.method)) return route;
  const handler: RawUnaryHandler = (request, context) => budgets.read(context, () => route.handler(request, context));
  return { ...route, handler };
}
