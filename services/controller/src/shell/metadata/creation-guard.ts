/**
 * Keeps a topic that was requested with settings, and refused, from being created automatically without them. Every creation
 * passes through the leader, so this holds across gateways and protocols. The refusals are not replicated, and gateways also
 * remember those they see.
 */
import { type MetadataImage, RefusedTopics } from '@fleetmq/metadata';
import { DomainError, type ErrorName, isDomainError, isTopicName } from '@fleetmq/shared';

/** See CreateTopicRequest. */
interface Creation {
  readonly name: string;
  readonly config: Readonly<Record<string, string>>;
  readonly validateOnly: boolean;
  readonly automatic: boolean;
  readonly refusal: string;
}

const refusalCodes: ReadonlySet<ErrorName> = new Set([
  'INVALID_CONFIG',
  'INVALID_REQUEST',
  'INVALID_REPLICATION_FACTOR',
  'LIMIT_EXCEEDED',
  'UNSUPPORTED_VERSION',
]);

export class CreationGuard {
  readonly #refused = new RefusedTopics();
  readonly #confirmed: (signal: AbortSignal) => Promise<MetadataImage>;

  /** `confirmed` rejects with NOT_LEADER on a follower. */
  constructor(confirmed: (signal: AbortSignal) => Promise<MetadataImage>) {
    this.#confirmed = confirmed;
  }

  async run<Result>(
    { name, config, validateOnly, automatic, refusal }: Creation,
    signal: AbortSignal,
    create: () => Promise<Result>,
  ): Promise<Result> {
    const isMissing = async (): Promise<boolean> =>
      isTopicName(name) && (await this.#confirmed(signal)).topicByName(name) === undefined;
    if (refusal !== '') {
      if (await isMissing()) this.#refused.add(name, refusal);
      throw new DomainError('INVALID_REQUEST', 'the gateway has refused to create the topic');
    }
    const reason = automatic ? this.#refused.reasonFor(name) : undefined;
    if (reason !== undefined && (await isMissing())) throw new DomainError('TOPIC_NOT_FOUND', reason);
    if (validateOnly || automatic) return create();
    try {
      const result = await create();
      this.#refused.forget(name);
      return result;
    } catch (error) {
      const hasSettings = Object.keys(config).length > 0;
      if (hasSettings && isDomainError(error) && refusalCodes.has(error.code) && isTopicName(name))
        this.#refused.add(name, error.message);
      throw error;
    }
  }
}
