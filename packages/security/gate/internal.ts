/** Internal to FleetMQ's own packages. Any release may change or remove these names. */

export { auditSourceOf, type CallValues } from './admission.ts';
export * from './end-user-calls.ts';
