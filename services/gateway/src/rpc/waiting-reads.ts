/**
 * Makes every unary call that is harmless to repeat wait for the memory of its response. The responses of the others are refused if
 * the budget is full.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { QueueService } from '@fleetmq/gen/client/queue';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import {
  type RawMessage,
  type RawRoute,
  type RawUnaryHandler,
  type ServiceRoutes,
  traitsOf,
  typedAsRaw,
} from '@fleetmq/rpc';
import type { GatewayNode } from '../shell/node.ts';
import { ReadLimit } from '../shell/read-limit.ts';

/** A repeated poll of the same worker gets the same jobs. */
const polls: readonly DescMethod[] = [
  MessageService.method.work,
  QueueService.method.pollJobs,
  QueueService.method.pollQueues,
];

/** The result belongs behind the gate, so that a caller's quota is charged once. */
export function withWaitingRawReads(routes: ServiceRoutes, node: GatewayNode): ServiceRoutes {
  return { ...routes, raw: routes.raw.map((route) => waiting(route, node)) };
}

/** Serves the typed reads as raw ones, whose responses have a size. `routes` must be behind the gate already. */
export function withWaitingTypedReads(routes: ServiceRoutes, node: GatewayNode): ServiceRoutes {
  const reads = typedAsRaw(routes).filter(({ method }) => isRepeatable(method));
  return { ...routes, raw: [...routes.raw, ...reads.map((route) => waiting(route, node))] };
}

function isRepeatable(method: DescMethod): boolean {
  return method.methodKind === 'unary' && (traitsOf(method).hasRetryPolicy === true || polls.includes(method));
}

/** Thousands of these may be waiting, so it is their brokers that limit how many read at once. */
function isLongPoll({ input }: DescMethod): boolean {
  return 'maxWait' in input.field || 'wait' in input.field;
}

function waiting(route: RawRoute, { budgets, config, ports }: GatewayNode): RawRoute {
  if (route.kind !== 'unary' || !isRepeatable(route.method)) return route;
  const limit = isLongPoll(route.method) ? undefined : new ReadLimit(config.limits['answer-bytes'], ports);
  const handler: RawUnaryHandler = (request, context) => {
    const read = (): Promise<RawMessage> => route.handler(request, context);
    return budgets.read(context, limit === undefined ? read : () => limit.run(context, read));
  };
  return { ...route, handler };
}
