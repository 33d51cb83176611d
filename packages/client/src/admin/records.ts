import { type Offset, randomId, toOffset } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import type { Metadata } from '../rpc/metadata.ts';
import {
  deleteRecordsBefore,
  listOffsets,
  type PartitionListing,
  type PartitionRef,
  type Position,
} from '../rpc/offsets.ts';
import { checkPartitions, offsetRule, partitionRefsOf } from './arguments.ts';
import type { AdminCalls } from './calls.ts';
import { type EraseOptions, erase } from './erase.ts';
import type { EraseResult, EraseSelectedOptions } from './erase-selected.ts';
import { type ErasureStatus, erasureStatus } from './erasure-status.ts';
import { type PartitionRepair, type RepairOptions, repairPartition, sourceRule } from './repair.ts';
import type { ListOffsetsOptions, OffsetListing } from './types.ts';

export class Records {
  readonly #calls: AdminCalls;
  readonly #metadata: Metadata;
  readonly #clientId: string;

  constructor(calls: AdminCalls, metadata: Metadata) {
    this.#calls = calls;
    this.#metadata = metadata;
    this.#clientId = calls.clientId;
  }

  async listOffsets(
    target: string | readonly PartitionRef[],
    position: Position,
    given: ListOffsetsOptions = {},
  ): Promise<readonly PartitionListing[]> {
    const rules = { sizes: is.boolean, isolation: is.oneOf('committed', 'uncommitted') };
    const { sizes = false, isolation = 'committed', ...options } = checkCall('listOffsets()', given, rules);
    const bounds = this.#calls.bounds(options);
    const partitions: readonly PartitionRef[] =
      typeof target === 'string'
        ? (await this.#metadata.refresh(target, bounds)).partitions.map(({ partition }) => ({
            topic: target,
            partition,
          }))
        : partitionRefsOf('listOffsets()', target);
    const questions = partitions.map((ref) => ({ ...ref, position }));
    const results = await listOffsets(this.#metadata, this.#clientId, questions, {
      ...bounds,
      isolation,
      countMarkers: sizes,
    });
    return results.map(({ offset, sizeBytes, remoteBytes, tieringProblem, markerCount }, index) => {
      const { topic, partition } = partitions[index] as PartitionRef;
      return {
        topic,
        partition,
        offset: toOffset(offset),
        ...(sizes && sizeBytes !== undefined && { sizeBytes: Number(sizeBytes) }),
        ...(sizes && remoteBytes !== undefined && { remoteBytes: Number(remoteBytes) }),
        ...(sizes && tieringProblem !== '' && { tieringProblem }),
        ...(markerCount > 0n && { markerCount: Number(markerCount) }),
      };
    });
  }

  async deleteRecords(
    requests: readonly (PartitionRef & { readonly beforeOffset: number })[],
    given: CallBounds = {},
  ): Promise<readonly OffsetListing[]> {
    const options = checkBounds('deleteRecords()', given);
    const checked = checkPartitions('deleteRecords()', requests, { beforeOffset: is.anything });
    for (const { beforeOffset } of checked) checkArgument('beforeOffset', beforeOffset, offsetRule);
    const offsets = await deleteRecordsBefore(this.#metadata, this.#clientId, checked, this.#calls.bounds(options));
    return requests.map(({ topic, partition }, index) => ({ topic, partition, offset: offsets[index] as Offset }));
  }

  erase(topic: string, options: EraseOptions | EraseSelectedOptions): Promise<EraseResult | undefined> {
    return erase(this.#calls, this.#metadata, topic, options);
  }

  erasureStatus(topic: string, options: CallBounds & { readonly erasedAtMs?: number } = {}): Promise<ErasureStatus> {
    return erasureStatus(this.#calls, topic, options);
  }

  async repairPartition(target: PartitionRef, given: RepairOptions = {}): Promise<PartitionRepair> {
    const rules = { dryRun: is.boolean, unsafeLoseRecords: is.boolean, goneSources: is.listOf(sourceRule) };
    const options = checkCall('repairPartition()', given, rules);
    const [checked] = checkPartitions('repairPartition()', [target], {});
    const { dryRun = false, unsafeLoseRecords = false, goneSources = [] } = options;
    const repairId = randomId(this.#metadata.ports.random, 8);
    const request = { clientId: this.#clientId, repairId, dryRun, unsafeLoseRecords, goneSources: [...goneSources] };
    return repairPartition(this.#metadata, checked as PartitionRef, request, this.#calls.bounds(options));
  }
}
