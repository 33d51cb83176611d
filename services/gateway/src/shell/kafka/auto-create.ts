/**
 * Decides which of the missing topics in a Metadata request are created automatically, and creates them.
 *
 * Invariant: a topic that was requested with settings and refused is not, because many applications log the refusal and
 * continue, and their records would get the default retention. The controllers' leader remembers such refusals for all
 * gateways, and each gateway keeps those that it has seen, which outlast a change of that leader.
 */
import { AdminService } from '@fleetmq/gen/controller/admin';
import { type ErrorTable, failureOf, KafkaError, partitionErrors } from '@fleetmq/kafka';
import { isInternalTopic } from '@fleetmq/metadata';
import { boundText, isDomainError, isTopicName } from '@fleetmq/shared';
import type { GatewayConfig } from '../../config.ts';
import type { KafkaSession } from './session.ts';

/** The other missing topics of a request are created when the client retries. */
const createdTopicsMax = 100;

/** Monitoring tools ask for these, and would mistake an empty topic for a cluster without groups or transactions. */
const kafkaInternalTopics = new Set([
  '__cluster_metadata',
  '__consumer_offsets',
  '__remote_log_metadata',
  '__share_group_state',
  '__transaction_state',
]);

const creationErrors: ErrorTable = {
  ...partitionErrors,
  INVALID_REQUEST: 'INVALID_TOPIC_EXCEPTION',
  INVALID_REPLICATION_FACTOR: 'LEADER_NOT_AVAILABLE',
  NOT_AVAILABLE: 'LEADER_NOT_AVAILABLE',
  TIMEOUT: 'LEADER_NOT_AVAILABLE',
  LIMIT_EXCEEDED: 'POLICY_VIOLATION',
};

export function createsAutomatically({ kafka, security }: GatewayConfig): boolean {
  return kafka['auto-create-topics'] ?? security.mode === 'open';
}

/** Returns Kafka's error code for each topic whose creation failed. */
export async function autoCreate(session: KafkaSession, missing: readonly string[]): Promise<Map<string, number>> {
  const failures = new Map<string, number>();
  if (!createsAutomatically(session.node.config)) return failures;
  const creations = [...new Set(missing)]
    .filter((name) => mayCreate(session, name))
    .slice(0, createdTopicsMax)
    .map((name) =>
      createTopic(session, name).catch((error) => failures.set(name, failureOf(error, creationErrors).errorCode)),
    );
  await Promise.all(creations);
  return failures;
}

function mayCreate({ node, warn }: KafkaSession, topic: string): boolean {
  const reason = node.refusedTopics.reasonFor(topic);
  if (reason === undefined) return !kafkaInternalTopics.has(topic) && !isInternalTopic(topic);
  warn({ topic, reason }, 'topic not created automatically, because its creation was refused: create it explicitly');
  return false;
}

async function createTopic(session: KafkaSession, name: string): Promise<void> {
  const { config, latest, refusedTopics } = session.node;
  try {
    await session.call(AdminService.method.createTopic, {
      name,
      partitionCount: config.kafka['num-partitions'],
      automatic: true,
    });
  } catch (error) {
    if (!isDomainError(error)) throw error;
    if (error.code === 'TOPIC_NOT_FOUND') refusedTopics.add(name, error.message);
    else if (error.code === 'TOPIC_ALREADY_EXISTS') await latest.reach();
    else throw error;
  }
}

/** Call this only for a client that may create the topic, or anyone could keep it from being created. */
export async function noteRefusal(
  session: KafkaSession,
  { name, configs }: { readonly name: string; readonly configs: readonly unknown[] },
  error: Error,
): Promise<void> {
  const exists = isDomainError(error) && error.code === 'TOPIC_ALREADY_EXISTS';
  if (exists || !isTopicName(name) || session.image.topicByName(name) !== undefined) return;
  const reason = boundText(error.message);
  if (configs.length === 0) {
    session.warn({ topic: name, reason }, 'topic creation refused');
    return;
  }
  const { refusedTopics, ports } = session.node;
  // `session.warn` would log only the first of the topics that an application declares together.
  if (refusedTopics.reasonFor(name) === undefined) ports.logger.warn({ topic: name, reason }, 'topic creation refused');
  refusedTopics.add(name, reason);
  // Any other error came from the controllers.
  if (!(error instanceof KafkaError)) return;
  await session
    .call(AdminService.method.createTopic, { name, refusal: reason, validateOnly: true })
    .catch((failure) => {
      if (!isDomainError(failure)) throw failure;
    });
}
