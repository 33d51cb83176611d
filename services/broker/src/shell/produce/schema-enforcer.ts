/**
 * Checks the batches of topics that have schema.enforce=true against their newest schema. The records are decoded in the
 * checker's process, never in this one. Each topic has at most one job there, and a job ends after a time slice, so a
 * topic with slow rules takes turns with the others.
 */
import { type MetadataImage, newestSchema } from '@fleetmq/metadata';
import type { ValidatedBatch } from '@fleetmq/record';
import { findFaults, type SchemaChecker } from '@fleetmq/schema/jobs';
import { DomainError, InvalidRecords, type TopicId } from '@fleetmq/shared';

export class SchemaEnforcer {
  readonly #image: Pick<MetadataImage, 'topicById'>;
  readonly #checker: SchemaChecker | undefined;
  /** Settles when the newest check of each topic has ended. The verification queue limits how many are waiting. */
  readonly #lastChecks = new Map<string, Promise<unknown>>();

  constructor(image: Pick<MetadataImage, 'topicById'>, checker: SchemaChecker | undefined) {
    this.#image = image;
    this.#checker = checker;
  }

  /** Rejects with SCHEMA_VIOLATION unless every record matches. `batch` must not change until then. */
  check(topicId: string, batch: ValidatedBatch): Promise<void> {
    const run = (): Promise<void> => this.#check(topicId as TopicId, batch);
    const check = this.#lastChecks.get(topicId)?.then(run) ?? run();
    const forget = (): void => {
      if (this.#lastChecks.get(topicId) === ended) this.#lastChecks.delete(topicId);
    };
    const ended = check.then(forget, forget);
    this.#lastChecks.set(topicId, ended);
    return check;
  }

  async #check(topicId: TopicId, batch: ValidatedBatch): Promise<void> {
    if (this.#checker === undefined) throw new DomainError('UNIMPLEMENTED', 'this broker has no schema checker');
    const topic = this.#image.topicById(topicId);
    if (topic === undefined) throw new DomainError('TOPIC_NOT_FOUND', 'the topic was deleted');
    const schema = newestSchema(topic);
    if (schema === undefined) {
      const text = `topic ${topic.name} has schema.enforce=true but no schema: set one, or turn the setting off`;
      throw new DomainError('SCHEMA_NOT_FOUND', text);
    }
    const errors = await findFaults(this.#checker, schema, batch.bytes);
    const [first] = errors;
    if (first === undefined) return;
    const record = batch.recordCount === 1 ? 'the record' : `record ${first.index} of the batch`;
    throw new InvalidRecords(
      `${record} does not match version ${schema.version} of the schema of ${topic.name}: ${first.message}`,
      errors,
    );
  }
}
