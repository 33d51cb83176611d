/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export { declaredMetrics } from './fleet.ts';
