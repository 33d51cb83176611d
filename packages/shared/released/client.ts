/** `@fleetmq/shared/runtime/client`, which remains for the same reason as runtime.ts. */
export * from '@fleetmq/rpc/client';
export * from '@fleetmq/shared/runtime/checksum';
