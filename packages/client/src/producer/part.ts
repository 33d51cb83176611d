/** The producer code that is loaded on demand: see `rpc/parts.ts`. */
export { ProducerService } from '@fleetmq/gen/client/producer';
export { assertServerTime, IdempotencyKey } from './end-user-writes.ts';
export { IdentitySource } from './identity.ts';
export { createPipeline } from './pipeline.ts';
export { runTransactions } from './transaction-loop.ts';
