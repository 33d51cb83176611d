import type { AclOperation, ResourceType } from './security.ts';

/** The operations that came from Kafka, with the resource types that they apply to. */
export const kafkaOperations: ReadonlyMap<AclOperation, readonly ResourceType[]> = new Map([
  ['DESCRIBE_CONFIGS', ['topic', 'cluster']],
  ['ALTER_CONFIGS', ['topic', 'cluster']],
  ['IDEMPOTENT_WRITE', ['cluster']],
]);
