/**
 * Turns schema requests into commands and proposes them. The comparison with earlier versions runs before the log, in
 * the checker's process, because its rules may differ between releases. The command then applies only if the topic
 * still has the versions that were compared.
 */

import { type SchemaVersion, schemaCompatibilityOf, type TopicImage } from '@fleetmq/metadata';
import type { SchemaDefinition } from '@fleetmq/schema';
import type { Review, ReviewJob, SchemaChecker } from '@fleetmq/schema/jobs';
import { type Clock, DomainError, LimitExceeded } from '@fleetmq/shared';
import type { AlterSchemas } from '../../domain/commands.ts';
import { requireTopicByName } from '../../domain/planning/plan.ts';
import { incompatible, planAddSchemas, planDeleteSchema } from '../../domain/planning/plan-schemas.ts';
import type { BrokerVersions } from './broker-versions.ts';
import type { CapacityGuard } from './capacity-guard.ts';
import type { LeaderView } from './leader-view.ts';

export interface SchemaAdminOptions {
  readonly leader: LeaderView;
  readonly capacity: CapacityGuard;
  readonly brokers: BrokerVersions;
  /** A node without one refuses to check schemas. */
  readonly checker: SchemaChecker | undefined;
  readonly clock: Clock;
}

export interface Reviewed extends Review {
  readonly topic: TopicImage;
  /** The version that the schema would become, or the newest if it is unchanged. */
  readonly schema: SchemaVersion;
  /** Undefined if the schema is unchanged. */
  readonly command: AlterSchemas | undefined;
}

const reviewsMax = 32;

export class SchemaAdmin {
  readonly #options: SchemaAdminOptions;
  #reviews = 0;

  constructor(options: SchemaAdminOptions) {
    this.#options = options;
  }

  /** Throws every error of `set` other than SCHEMA_INCOMPATIBLE. */
  async check(name: string, candidate: SchemaDefinition, signal: AbortSignal, force = false): Promise<Reviewed> {
    const { leader, capacity, clock } = this.#options;
    const image = await leader.confirmed(signal);
    const topic = requireTopicByName(image, name);
    const mode = schemaCompatibilityOf(topic, image.cluster);
    const review = await this.#review({ candidate, earlier: topic.schemas?.toReversed() ?? [], mode, force });
    const newest = topic.schemas?.at(-1);
    if (review.isUnchanged && newest !== undefined) return { ...review, topic, schema: newest, command: undefined };
    const schema = {
      ...review.definition,
      version: (topic.lastSchemaVersion ?? 0) + 1,
      createdAtMs: Math.floor(clock.wallMs()),
      forced: review.findings.length > 0,
    };
    const command = planAddSchemas(topic, [schema]);
    capacity.check(command);
    return { ...review, topic, schema, command };
  }

  async set(name: string, candidate: SchemaDefinition, force: boolean, signal: AbortSignal): Promise<Reviewed> {
    const reviewed = await this.check(name, candidate, signal, force);
    if (reviewed.findings.length > 0 && !force) throw incompatible(reviewed.topic, reviewed.findings);
    await this.#apply(reviewed.command, signal);
    return reviewed;
  }

  /** A `version` of 0 means all. */
  async delete(name: string, version: number, signal: AbortSignal): Promise<void> {
    const command = await this.#options.leader.plan({ signal, validateOnly: false }, (image) =>
      planDeleteSchema(image, requireTopicByName(image, name), version),
    );
    await this.#apply(command, signal);
  }

  /** Waits for the brokers, or one could still refuse a record that the caller writes with the new version. */
  async #apply(command: AlterSchemas | undefined, signal: AbortSignal): Promise<void> {
    if (command !== undefined) await this.#options.capacity.propose(command, signal);
    await this.#options.brokers.catchUp(signal);
  }

  async #review(job: ReviewJob): Promise<Review> {
    const { checker } = this.#options;
    if (checker === undefined) throw new DomainError('UNIMPLEMENTED', 'this controller has no schema checker');
    if (this.#reviews >= reviewsMax) {
      throw new LimitExceeded(`${reviewsMax} schemas are waiting to be checked`, { retryAfterMs: 200 });
    }
    this.#reviews++;
    try {
      return await checker.run('review', job);
    } finally {
      this.#reviews--;
    }
  }
}
