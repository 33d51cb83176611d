/** An import's calls to FleetMQ. Each carries the newest metadata version seen, so no server acts on an older state. */
import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import type { Admin } from '@fleetmq/client';
import {
  ImportService,
  type ImportSpace,
  type ImportTopic,
  type ListImportsResponse,
} from '@fleetmq/gen/client/import';
import type { CopiedRange } from '@fleetmq/kafka';
import type { Digest } from '@fleetmq/record';
import { chunksOf, type TopicPartitionName } from '@fleetmq/shared';
import type { GroupOffset } from './kafka-groups.ts';

export type StoredExtent = Readonly<
  Record<'startOffset' | 'endOffset' | 'tailOffset' | 'sizeBytes' | 'excessBytes' | 'compactableOffset', number>
>;

export interface NewTopic {
  readonly name: string;
  readonly sourceId: string;
  readonly partitionCount: number;
  readonly replicationFactor: number;
  readonly config: Readonly<Record<string, string>>;
}

const { method } = ImportService;

export class ImportTarget {
  readonly admin: Admin;
  readonly bounds: { readonly signal: AbortSignal };
  /** Empty until the import has been planned. */
  importId = '';
  /** See `ListImportsResponse.large_record_bytes`. It is known once topics have been listed. */
  largeRecordBytes = 0;
  #metadataVersion = 0n;

  constructor(admin: Admin, signal: AbortSignal) {
    this.admin = admin;
    this.bounds = { signal };
  }

  /** Returns the topics of all unfinished imports. */
  async closedTopics(): Promise<ImportTopic[]> {
    return (await this.#list(false)).topics;
  }

  /** Returns the topics that an import has opened. */
  async finishedTopics(): Promise<ImportTopic[]> {
    return (await this.#list(true)).finishedTopics;
  }

  async #list(includeFinished: boolean): Promise<ListImportsResponse> {
    const response = this.#noteVersion(await this.#call(method.listImports, { includeFinished }));
    this.largeRecordBytes = response.largeRecordBytes;
    return response;
  }

  async space(): Promise<ImportSpace[]> {
    return (await this.#call(method.listImports, { includeSpace: true })).space;
  }

  async create(topic: NewTopic): Promise<void> {
    this.#noteVersion(await this.#call(method.createImportTopic, { ...topic, ref: this.#ref }));
  }

  /** Deletes a topic, but only while the import keeps it closed. */
  async discard(name: string, importId: string = this.importId): Promise<void> {
    const isOwn = (await this.closedTopics()).some((each) => each.name === name && each.importId === importId);
    if (isOwn) await this.admin.topics.delete(name, this.bounds);
  }

  /** Deletes the records below `startOffset`, allows compaction below `compactableOffset`, and returns what is stored. */
  async sync({ topic, partition }: TopicPartitionName, startOffset = 0, compactableOffset = 0): Promise<StoredExtent> {
    const request = {
      ref: this.#ref,
      topicPartition: { topic, partition },
      startOffset: BigInt(startOffset),
      compactableOffset: BigInt(compactableOffset),
    };
    const response = await this.#call(method.syncImport, request);
    return {
      startOffset: Number(response.startOffset),
      endOffset: Number(response.endOffset),
      tailOffset: Number(response.tailOffset),
      sizeBytes: Number(response.sizeBytes),
      compactableOffset: Number(response.compactableOffset),
      excessBytes: Number(response.excessBytes),
    };
  }

  /** Returns the digest of what the leader has stored in the range. */
  async append(
    { topic, partition }: TopicPartitionName,
    range: CopiedRange,
    { compareOnly, gapTimeMs }: { readonly compareOnly: boolean; readonly gapTimeMs: number },
  ): Promise<Digest> {
    const { stored } = await this.#call(method.appendImport, {
      ref: this.#ref,
      topicPartition: { topic, partition },
      ...rangeFields(range),
      gapTimeMs: BigInt(gapTimeMs),
      compareOnly,
    });
    return { recordCount: Number(stored?.recordCount ?? -1), checksum: stored?.checksum ?? 0 };
  }

  /** Returns Kafka's first offset that a finished import has not copied. */
  async lateOffset(importId: string, { topic, partition }: TopicPartitionName): Promise<number> {
    const request = { ref: { ...this.#ref, importId }, topicPartition: { topic, partition }, late: true };
    return Number((await this.#call(method.syncImport, request)).endOffset);
  }

  /** Rejects with OFFSET_CONFLICT unless the range starts at `lateOffset`. */
  async appendLate(importId: string, { topic, partition }: TopicPartitionName, range: CopiedRange): Promise<void> {
    const request = { ref: { ...this.#ref, importId }, topicPartition: { topic, partition }, late: true };
    await this.#call(method.appendImport, { ...request, ...rangeFields(range) });
  }

  async setOffsets(groupId: string, all: readonly GroupOffset[]): Promise<void> {
    // This many fit into a request even with the longest metadata.
    for (const some of chunksOf(all, 250)) {
      const offsets = some.map((each) => ({ ...each, offset: BigInt(each.offset) }));
      await this.#call(method.importOffsets, { ref: this.#ref, groupId, offsets });
    }
  }

  /** `endOffsets` has those of each topic's partitions. */
  async finish(
    topics: readonly string[],
    endOffsets: ReadonlyMap<string, readonly number[]> = new Map(),
  ): Promise<void> {
    const ends = [...endOffsets].map(([topic, offsets]) => ({ topic, offsets: offsets.map(BigInt) }));
    this.#noteVersion(await this.#call(method.finishImport, { ref: this.#ref, topics: [...topics], ends }));
  }

  get #ref() {
    return { importId: this.importId, metadataVersion: this.#metadataVersion };
  }

  #noteVersion<Response extends { readonly metadataVersion: bigint }>(response: Response): Response {
    if (response.metadataVersion > this.#metadataVersion) this.#metadataVersion = response.metadataVersion;
    return response;
  }

  #call<Input extends DescMessage, Output extends DescMessage>(
    called: DescMethodUnary<Input, Output>,
    request: MessageInitShape<Input>,
  ): Promise<MessageShape<Output>> {
    return this.admin.callIdempotent(called, request, this.bounds);
  }
}

function rangeFields(range: CopiedRange) {
  return {
    fromOffset: BigInt(range.fromOffset),
    toOffset: BigInt(range.toOffset),
    batches: range.batches.map(({ baseOffset, endOffset, logAppendTimeMs, ...content }) => ({
      ...content,
      baseOffset: BigInt(baseOffset),
      endOffset: BigInt(endOffset),
      ...(logAppendTimeMs !== undefined && { logAppendTimeMs: BigInt(logAppendTimeMs) }),
    })),
    digest: { ...range.digest, recordCount: BigInt(range.digest.recordCount) },
  };
}
