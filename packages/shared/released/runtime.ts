/**
 * `@fleetmq/shared/runtime`, which included the RPC layer up to 0.3.0. It remains for programs written against those releases,
 * and is the only reason why this package depends on `@fleetmq/rpc`. Our own code imports the two halves.
 */
export * from '@fleetmq/rpc';
export * from '@fleetmq/shared/node';
