/** Internal to FleetMQ's own packages. Any release may change or remove these names. */

export * from './conditions/cluster-findings.ts';
export * from './conditions/process-conditions.ts';
export * from './conditions/run-record.ts';
export { diskSpaceOf } from './disk/disk-space.ts';
export { LinkedPath } from './disk/linked-path.ts';
export { addBudgetMetric } from './host/process-budget.ts';
export { recentFileShortage } from './host/shortage-log.ts';
export { startThread } from './host/start-thread.ts';
