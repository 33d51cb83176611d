/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export * from './administrators.ts';
export { hasKafkaRules } from './authorizer.ts';
export * from './distinguished-name.ts';
export * from './end-user.ts';
export * from './freeze-request.ts';
export * from './kafka-rules.ts';
export * from './matchable.ts';
export * from './member-grant.ts';
export * from './reserve.ts';
export * from './revoked-subjects.ts';
export * from './token-scope.ts';
