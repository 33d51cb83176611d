export type { TranscodingPorts } from './batch-layout.ts';
export * from './consumer-protocol.ts';
export * from './errors.ts';
export * from './frames.ts';
export { fromKafkaBatch, type KafkaBatch, readKafkaBatch } from './from-kafka.ts';
export { fromKafkaIdentity, type ProducerIdentity, toKafkaIdentity } from './producer-identity.ts';
export { BudgetExceeded, RequestBudget } from './request-budget.ts';
export { type Api, type Init, noUuid } from './schema.ts';
export { toKafkaRecords } from './to-kafka.ts';
