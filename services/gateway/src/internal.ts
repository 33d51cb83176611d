/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export { DeliveryWindow } from './domain/delivery-window.ts';
export { MemberPartitions } from './domain/member-partitions.ts';
export { MemberProgress } from './domain/member-progress.ts';
export { PullCall } from './shell/messages/pull.ts';
export { PullMember } from './shell/messages/pull-member.ts';
export { WorkCall } from './shell/messages/work.ts';
export { Reachability } from './shell/routing/reachability.ts';
export { HeldResult } from './shell/subscribe/held-result.ts';
