/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export * from './cluster-findings.ts';
export * from './process-conditions.ts';
export { notingShortage } from '../host/shortage-log.ts';
