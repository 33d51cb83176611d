/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export * from './end-user.ts';
export * from './reserve.ts';
export * from './token-scope.ts';
