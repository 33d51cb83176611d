/** Internal to FleetMQ's own packages. Any release may change or remove these names. */

export { notingShortage, recentFileShortage } from '../host/shortage-log.ts';
export * from './cluster-findings.ts';
export * from './process-conditions.ts';
export * from './run-record.ts';
