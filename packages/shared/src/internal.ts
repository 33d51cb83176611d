/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export * from './end-users.ts';
export * from './latin1.ts';
export * from './leased-slabs.ts';
export * from './limit-log.ts';
export * from './unchanged-keys.ts';
