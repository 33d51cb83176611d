/** Decides which of the missing topics in a Metadata request are created automatically, and creates them. */
import { AdminService } from '@fleetmq/gen/controller/admin';
import { type ErrorTable, failureOf, partitionErrors } from '@fleetmq/kafka';
import { isDomainError } from '@fleetmq/shared';
import type { KafkaSession } from './session.ts';

/** The other missing topics of a request are created when the client retries. */
const createdTopicsMax = 100;

const creationErrors: ErrorTable = {
  ...partitionErrors,
  INVALID_REQUEST: 'INVALID_TOPIC_EXCEPTION',
  INVALID_REPLICATION_FACTOR: 'LEADER_NOT_AVAILABLE',
  NOT_AVAILABLE: 'LEADER_NOT_AVAILABLE',
  TIMEOUT: 'LEADER_NOT_AVAILABLE',
  LIMIT_EXCEEDED: 'POLICY_VIOLATION',
};

/** Returns Kafka's error code for each topic whose creation failed. */
export async function autoCreate(session: KafkaSession, missing: readonly string[]): Promise<Map<string, number>> {
  const { kafka, security } = session.node.config;
  const failures = new Map<string, number>();
  if (!(kafka['auto-create-topics'] ?? security.mode === 'open')) return failures;
  const creations = [...new Set(missing)]
    .slice(0, createdTopicsMax)
    .map((name) =>
      createTopic(session, name).catch((error) => failures.set(name, failureOf(error, creationErrors).errorCode)),
    );
  await Promise.all(creations);
  return failures;
}

async function createTopic(session: KafkaSession, name: string): Promise<void> {
  try {
    await session.call(AdminService.method.createTopic, { name });
  } catch (error) {
    if (!isDomainError(error) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error;
    await session.node.latest.reach();
  }
}
