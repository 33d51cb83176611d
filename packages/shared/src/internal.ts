/** Internal to FleetMQ's own packages. Any release may change or remove these names. */

export * from './backup-health.ts';
export * from './busy-collections.ts';
export * from './conditions/catalogue.ts';
export * from './conditions/clocks.ts';
export * from './conditions/condition.ts';
export * from './conditions/conditions.ts';
export * from './conditions/crashes.ts';
export * from './conditions/limit-exceeded.ts';
export * from './conditions/shortages.ts';
export * from './conditions/supervised-task.ts';
export * from './count-of.ts';
export * from './end-users.ts';
export * from './foreign-error.ts';
export * from './job-options.ts';
export * from './leased-slabs.ts';
export * from './limit-log.ts';
export * from './map-concurrently.ts';
export * from './memory/memory-budget.ts';
export * from './portable.ts';
export * from './server-buffers.ts';
export * from './shell-word.ts';
export type { FileRole } from './storage-guard/guarded-disk.ts';
export { GuardedFile } from './storage-guard/guarded-file.ts';
export * from './storage-guard/storage-guard.ts';
export * from './unchanged-keys.ts';
export * from './waiters.ts';
