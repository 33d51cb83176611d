/** Creates, lists and opens the topics of imports, through the controllers' calls for restores. Any broker can do this. */
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import {
  compareText,
  formatImportMark,
  type ImportPosition,
  importIdOf,
  importPositionToProto,
  isInternalTopic,
  parseImportMark,
} from '@fleetmq/metadata';
import type { ControllerCalls, LatestMetadata, MetadataWatch } from '@fleetmq/metadata/link';
import { apiVersion, DomainError } from '@fleetmq/shared';

export interface ImportedTopicsOptions {
  readonly watch: MetadataWatch;
  readonly calls: ControllerCalls;
  readonly latest: LatestMetadata;
}

export interface NewImportTopic {
  readonly name: string;
  readonly sourceId: string;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  readonly config: Record<string, string>;
}

export interface ListedTopic extends Pick<NewImportTopic, 'name' | 'sourceId' | 'partitionCount'> {
  readonly importId: string;
  readonly hasEnds: boolean;
}

const controllerCall = { timeoutMs: 30_000, idempotent: true };

export class ImportedTopics {
  readonly #options: ImportedTopicsOptions;

  constructor(options: ImportedTopicsOptions) {
    this.#options = options;
  }

  /** Call `catchUp` first. */
  list(state: 'closed' | 'opened'): ListedTopic[] {
    const topics = this.#options.watch.image.topics().flatMap((topic) => {
      const { name, partitionCount } = topic;
      const mark = parseImportMark(state === 'closed' ? topic.restoreId : topic.restoredBy);
      const hasEnds = state === 'opened' && topic.importPositions !== undefined;
      return mark === undefined
        ? []
        : { name, partitionCount, importId: mark.importId, sourceId: mark.sourceId, hasEnds };
    });
    return topics.sort((left, right) => compareText(left.name, right.name));
  }

  /** Returns a metadata version that has the topic. */
  async create(importId: string, topic: NewImportTopic, signal: AbortSignal): Promise<bigint> {
    const { name, sourceId, partitionCount, replicationFactor, config } = topic;
    const restoreId = formatImportMark(importId, sourceId);
    const mark = parseImportMark(restoreId);
    if (mark?.importId !== importId || mark.sourceId !== sourceId)
      throw new DomainError('INVALID_REQUEST', `invalid import ID or source ID in "${restoreId.slice(0, 260)}"`);
    if (isInternalTopic(name))
      throw new DomainError('INVALID_REQUEST', `the internal topic ${name} cannot be imported`);
    if (/queue/i.test(config['cleanup.policy'] ?? ''))
      throw new DomainError('INVALID_CONFIG', 'a queue cannot be imported');
    const request = {
      version: apiVersion,
      restoreId,
      newTopics: [{ name, partitionCount, replicationFactor, config }],
    };
    const { restoreMetadata } = ControllerBrokerService.method;
    return (await this.#options.calls.unary(restoreMetadata, request, { ...controllerCall, signal })).metadataVersion;
  }

  /** Returns a metadata version in which the topics are open. `ends` has the partitions' end offsets by topic name. */
  async finish(
    importId: string,
    names: readonly string[],
    ends: ReadonlyMap<string, readonly number[]>,
    signal: AbortSignal,
  ): Promise<bigint> {
    const { watch, calls } = this.#options;
    if (names.length === 0) throw new DomainError('INVALID_REQUEST', 'topics is required');
    await this.catchUp();
    for (const name of names) {
      const topic = watch.image.topicByName(name);
      if (parseImportMark(topic?.restoreId ?? topic?.restoredBy)?.importId !== importId)
        throw new DomainError('TOPIC_NOT_FOUND', `import ${importId.slice(0, 260)} has no topic ${name.slice(0, 260)}`);
    }
    const verified = new Set(names);
    const other = watch.image.topics().find((topic) => importIdOf(topic) === importId && !verified.has(topic.name));
    if (other !== undefined)
      throw new DomainError(
        'INVALID_REQUEST',
        `import ${importId} also has topic ${other.name}, which was not verified`,
      );
    const imported = [...ends].map(([name, offsets]) => {
      const topic = watch.image.topicByName(name);
      if (topic === undefined || !verified.has(name) || offsets.length === 0 || offsets.length > topic.partitionCount)
        throw new DomainError(
          'INVALID_REQUEST',
          `${name.slice(0, 260)} is not a verified topic with ${offsets.length} partitions`,
        );
      return { topicId: topic.topicId, positions: offsets.map((offset) => importPositionToProto({ offset })) };
    });
    const request = { version: apiVersion, restoreId: importId, imported };
    const { finishRestore } = ControllerBrokerService.method;
    return (await calls.unary(finishRestore, request, { ...controllerCall, signal })).metadataVersion;
  }

  /** Stores a partition's position, unless it has a later one. */
  async advance(
    { topicId, partition }: { readonly topicId: string; readonly partition: number },
    position: ImportPosition,
  ): Promise<void> {
    const unchanged = Array.from({ length: partition }, () => ({ offset: 0 }));
    const imported = [{ topicId, positions: [...unchanged, position].map(importPositionToProto) }];
    const { finishRestore } = ControllerBrokerService.method;
    await this.#options.calls.unary(finishRestore, { version: apiVersion, imported }, controllerCall);
  }

  /** Resolves once this broker has every change of the metadata that preceded the call. */
  async catchUp(): Promise<void> {
    if (await this.#options.latest.reach()) return;
    throw new DomainError('NOT_AVAILABLE', 'the broker cannot reach the controllers', { retryAfterMs: 500 });
  }
}
