/** The producer code that is loaded on demand: see `rpc/parts.ts`. */
export { ProducerService } from '@fleetmq/gen/client/producer';
export { AppendSender } from './append-sender.ts';
export { createPipeline } from './pipeline.ts';
export { runTransactions } from './transaction-loop.ts';
export { CallsOfWork, TransactionIdentity } from './transaction-work.ts';
