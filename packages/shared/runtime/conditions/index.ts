/** Internal to FleetMQ's own packages. Any release may change or remove these names. */

export { diskSpaceOf } from '../disk/disk-space.ts';
export { LinkedPath } from '../disk/linked-path.ts';
export { addBudgetMetric } from '../host/process-budget.ts';
export { recentFileShortage } from '../host/shortage-log.ts';
export { startThread } from '../host/start-thread.ts';
export * from './cluster-findings.ts';
export * from './process-conditions.ts';
export * from './run-record.ts';
