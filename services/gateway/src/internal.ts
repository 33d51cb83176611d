/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export { PullCall } from './shell/messages/pull.ts';
export { PullMember } from './shell/messages/pull-member.ts';
export { WorkCall } from './shell/messages/work.ts';
export { Reachability } from './shell/routing/reachability.ts';
