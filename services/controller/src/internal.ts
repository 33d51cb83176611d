/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export { BrokerLinks } from './domain/broker-links.ts';
export { FullDisks } from './domain/full-disks.ts';
export type { Evidence } from './domain/servers/loss-risk.ts';
export type { Action } from './domain/servers/planner.ts';
export type { Situation } from './domain/servers/situation.ts';
export { LossJudge } from './shell/servers/loss-judge.ts';
export { ServerPlanner } from './shell/servers/server-planner.ts';
