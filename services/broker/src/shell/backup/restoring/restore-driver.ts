/**
 * Performs the actions of one restore on the backup coordinator. `RestoreMachine` decides what they are and in which
 * order they run, and this file only does their I/O.
 */
import { create } from '@bufbuild/protobuf';
import {
  type PlannedTopic,
  type RestorePlan,
  type RestoreRecord,
  RestoreRecordSchema,
} from '@fleetmq/gen/broker/archive';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import type { PartitionImage, TopicImage } from '@fleetmq/metadata';
import type { ControllerCalls, MetadataWatch } from '@fleetmq/metadata/link';
import { apiVersion, type BrokerId, chunksOf, DomainError, isDomainError, type Logger } from '@fleetmq/shared';
import { keyOf } from '../../../domain/backup/position.ts';
import { RestoreMachine } from '../../../domain/backup/restore-machine.ts';
import type {
  BrokerReport,
  ClusterView,
  PollAction,
  RestoreAction,
  RestoreEvent,
  StepRecord,
} from '../../../domain/backup/restore-values.ts';
import { borrowedOffsets, borrowedSpans } from '../../../domain/tiering/borrowing.ts';
import { toPlain } from '../../../wire/backup/numbers.ts';
import type { Archive } from '../../store/archive.ts';
import type { Identity } from '../continuity/identity.ts';
import { problemMessage } from '../problems.ts';
import { type CoordinatorStateOptions, restoreOffsets, restoreQueues } from './coordinator-state.ts';
import type { RestorePlans } from './restore-plans.ts';

export interface RestoreDriverOptions extends CoordinatorStateOptions {
  readonly plans: RestorePlans;
  readonly identity: Pick<Identity, 'recordOrigin'>;
  readonly calls: ControllerCalls;
  readonly logger: Logger;
  /** Waits for a complete restore point of the cluster's current state. On failure, it resolves with the reason. */
  readonly backUp?: () => Promise<string | undefined>;
  /** Returns the backup that a plan restores. */
  readonly archiveOf: (plan: RestorePlan) => Archive;
}

type MetadataPart = Partial<Pick<RestorePlan, 'security' | 'clusterConfig'>> & {
  readonly newTopics?: ReturnType<typeof newTopicOf>[];
};

const callTimeoutMs = 30_000;
const controllerCall = { timeoutMs: callTimeoutMs, idempotent: true };

export class RestoreDriver {
  readonly plan: RestorePlan;
  readonly machine: RestoreMachine;
  readonly #restoreId: string;
  readonly #options: RestoreDriverOptions;

  constructor(restoreId: string, plan: RestorePlan, record: RestoreRecord, options: RestoreDriverOptions) {
    const { topics = [], problems = [] } = plan.summary ?? {};
    this.#restoreId = restoreId;
    this.#options = options;
    this.plan = plan;
    this.machine = new RestoreMachine(
      {
        topicNames: topics.map(({ name }) => name),
        totalOffsets: topics.reduce((sum, { offsetCount }) => sum + Number(offsetCount), 0),
        problems: problems.map(toPlain),
      },
      { ...toPlain(record), skipped: record.skipped.map(toPlain) },
    );
  }

  async start(partial: boolean, signal: AbortSignal): Promise<void> {
    for (const action of this.machine.start(partial, this.#view())) {
      const event = await this.#perform(action, signal);
      this.machine.apply(event, this.#view());
    }
  }

  /** Performs actions until the machine ends the cycle. Rejects with the error of an action that fails. */
  async runCycle(signal: AbortSignal): Promise<void> {
    let event: RestoreEvent = { kind: 'cycle-started' };
    for (;;) {
      const next = this.machine.step(event, this.#view());
      if (next.kind === 'finished') this.#logFinished();
      if (next.kind === 'finished' || next.kind === 'idle' || next.kind === 'wait') return;
      event = await this.#perform(next, signal).catch((error: unknown) => {
        if (isDomainError(error)) this.machine.apply({ kind: 'failed', reason: error.message }, this.#view());
        throw error;
      });
    }
  }

  async #perform(action: RestoreAction, signal: AbortSignal): Promise<RestoreEvent> {
    switch (action.kind) {
      case 'poll':
        return { kind: 'polled', action, reports: await this.#poll(action) };
      case 'create-first-topic':
        await this.#createFirstTopic(signal);
        break;
      case 'create-topics':
        for (const topics of chunksOf(this.plan.topics, 50))
          await this.#restoreMetadata({ newTopics: topics.map(newTopicOf) }, signal);
        break;
      case 'store-offsets':
        await this.#storeOffsets();
        break;
      case 'open-topics':
        await this.#openTopics(signal);
        break;
      case 'back-up':
        await this.#backUp();
        break;
      default:
        await this.#save(this.machine.recordWith(action.change));
    }
    return { kind: 'performed', action };
  }

  /** The security entries and the cluster's settings come first, so that no topic exists without its ACLs and defaults. */
  async #createFirstTopic(signal: AbortSignal): Promise<void> {
    const { security, clusterConfig, topics } = this.plan;
    for (const entries of chunksOf(security, 1_000)) await this.#restoreMetadata({ security: entries }, signal);
    await this.#restoreMetadata({ clusterConfig, newTopics: topics.slice(0, 1).map(newTopicOf) }, signal);
  }

  async #restoreMetadata(part: MetadataPart, signal: AbortSignal): Promise<void> {
    const { calls, watch } = this.#options;
    const { metadataVersion } = await calls.unary(
      ControllerBrokerService.method.restoreMetadata,
      { version: apiVersion, restoreId: this.#restoreId, ...part },
      { ...controllerCall, signal },
    );
    await watch.waitForVersion(Number(metadataVersion), signal);
  }

  #poll(action: PollAction): Promise<BrokerReport[]> {
    const inService = this.#options.watch.image.brokers().filter(({ state }) => state !== 'fenced');
    return Promise.all(inService.map(({ brokerId }) => this.#pollBroker(brokerId, action)));
  }

  async #pollBroker(brokerId: BrokerId, { partial, retry }: PollAction): Promise<BrokerReport> {
    const { brokers } = this.#options;
    const request = { version: apiVersion, restoreId: this.#restoreId, partial, retry };
    try {
      const response = await brokers.call(brokerId, BackupPeerService.method.restorePartitions, request, callTimeoutMs);
      return {
        partitions: response.partitions.map((each) => ({ ...toPlain(each), key: keyOf(each) })),
        problems: response.problems.map(toPlain),
        retrying: response.retrying,
      };
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return { partitions: [], problems: [], retrying: `broker ${brokerId}: ${error.message}` };
    }
  }

  async #storeOffsets(): Promise<void> {
    const archive = (): Archive => this.#options.archiveOf(this.plan);
    await restoreOffsets(this.plan.offsets, this.#options);
    await restoreQueues(this.plan.topics, archive, this.#options);
  }

  async #openTopics(signal: AbortSignal): Promise<void> {
    const { watch, calls, identity, logger } = this.#options;
    const restoreId = this.#restoreId;
    const origin = await identity.recordOrigin(this.plan);
    const { metadataVersion } = await calls.unary(
      ControllerBrokerService.method.finishRestore,
      { version: apiVersion, restoreId, ...(origin && { origin }) },
      { ...controllerCall, signal },
    );
    await watch.waitForVersion(Number(metadataVersion), signal);
    if (borrowedOffsets(watch.image).has(restoreId))
      logger.info({ restoreId }, 'the restored topics are open, and their old records are being copied');
  }

  async #backUp(): Promise<void> {
    const obstacle = await this.#options.backUp?.();
    if (obstacle === undefined) return;
    throw new DomainError(
      'BACKUP_STORE_FAILED',
      `the copied records are not in this cluster's backup yet: ${obstacle}`,
    );
  }

  #save({ createdVersion, skipped, ...rest }: StepRecord): Promise<void> {
    const fields = { ...rest, createdVersion: BigInt(createdVersion), skipped: skipped.map(problemMessage) };
    return this.#options.plans.saveRecord(this.#restoreId, create(RestoreRecordSchema, fields));
  }

  #logFinished(): void {
    const skipped = this.machine.status(this.#view()).problems.length;
    const fields = { restoreId: this.#restoreId, topics: this.plan.topics.length, skipped };
    this.#options.logger.info(fields, 'the restore has finished');
  }

  #view(): ClusterView {
    return viewOf(this.#restoreId, this.#options.watch);
  }
}

export function viewOf(restoreId: string, { image, version }: MetadataWatch): ClusterView {
  const topics = image.topics();
  const find = (among: readonly TopicImage[], isWanted: (partition: PartitionImage) => boolean) =>
    among.flatMap(({ name, topicId }) => {
      const wanted = image.partitions(topicId).filter(isWanted);
      return wanted.map((each) => ({ key: keyOf(each), name: `${name}-${each.partition}` }));
    });
  const isLeaderlessBorrower = ({ leaderId, remote }: PartitionImage): boolean =>
    leaderId === 0 && borrowedSpans(remote)[0]?.source.restoreId === restoreId;
  const closedTopics = topics.filter((topic) => topic.restoreId === restoreId);
  return {
    version,
    topicNames: new Set(topics.map(({ name }) => name)),
    closedPartitions: find(closedTopics, () => true),
    borrowedOffsets: borrowedOffsets(image).get(restoreId) ?? 0,
    leaderlessBorrower: find(topics, isLeaderlessBorrower)[0]?.name,
    isMarkedRestored: topics.some(({ restoredBy }) => restoredBy === restoreId),
  };
}

function newTopicOf({ topic }: PlannedTopic) {
  const { name = '', partitionCount = 0, config = {}, schemas = [], lastSchemaVersion = 0 } = topic?.state ?? {};
  return { name, partitionCount, config, schemas, lastSchemaVersion, replicationFactor: topic?.replicationFactor ?? 1 };
}
