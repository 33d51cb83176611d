/**
 * The parts of the gateway that the simulator uses: a node without its listener, the calls that it serves, and the
 * classes that mutants patch. Only `@fleetmq/simulator` may import this.
 */
export { inlineEvaluator } from '@fleetmq/query/inline';
export { gatewaySchema } from '../config.ts';
export { DeliveryWindow } from '../domain/delivery-window.ts';
export { SubjectRows } from '../domain/keys/subject-rows.ts';
export { MemberPartitions } from '../domain/member-partitions.ts';
export { MemberProgress } from '../domain/member-progress.ts';

export { gatewayRoutes } from '../rpc/routes.ts';
export { KafkaServer } from '../shell/kafka/server.ts';
export { KeySubscription } from '../shell/keys/key-subscription.ts';
export { PullCall } from '../shell/messages/pull.ts';
export { PullMember } from '../shell/messages/pull-member.ts';
export { WorkCall } from '../shell/messages/work.ts';
export { createGatewayNode, type GatewayNode } from '../shell/node.ts';
export { MemberTable } from '../shell/rooms/member-table.ts';
export { Reachability } from '../shell/routing/reachability.ts';
export { Upstreams } from '../shell/routing/upstreams.ts';
export { HeldResult } from '../shell/subscribe/held-result.ts';
