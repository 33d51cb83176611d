/** Repairs a partition's corrupt batches, in as many calls to its leader as the size of its log needs. */
import { ConsumerService, type CorruptRange, RepairOutcome } from '@fleetmq/gen/client/consumer';
import type { CallBounds } from '../options/call-bounds.ts';
import { is, type Rule } from '../options/check-options.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { askLeaders, type PartitionRef } from '../rpc/offsets.ts';

export interface RepairOptions extends CallBounds {
  /** Reports what a repair would do, and changes nothing. Default: false. */
  readonly dryRun?: boolean;
  /** Permanently gives up the records of which no intact copy is found. Default: false. */
  readonly unsafeLoseRecords?: boolean;
  /**
   * The sources that will never be readable again, such as `broker 2` or `backup`. Records are not given up while any other
   * source that may have them is unreadable. Default: none.
   */
  readonly goneSources?: readonly string[];
}

/** Consecutive offsets that are corrupt on one replica. */
export interface RepairedRange {
  readonly brokerId: number;
  readonly startOffset: number;
  /** The first offset after the range. */
  readonly endOffset: number;
  /** Except with `repaired` and `given-up`, the range is still corrupt. Only a dry run reports `repairable`. */
  readonly outcome: 'repaired' | 'given-up' | 'repairable' | 'no-copy' | 'source-down';
  /** With `source-down`, the sources that may have a copy but cannot be read now. */
  readonly unreadableSources: readonly string[];
  /** Where the intact copy is, such as `broker 2` or `backup`. Empty if there is none. */
  readonly source: string;
  /** The file in the broker's data directory that keeps the corrupt bytes. Empty if none were replaced. */
  readonly keptPath: string;
}

export interface PartitionRepair extends PartitionRef {
  /** Empty if no corruption was found. */
  readonly ranges: readonly RepairedRange[];
  /** Describes each replica that could not be checked, and each possible copy that could not be read. */
  readonly warnings: readonly string[];
}

export const sourceRule: Rule = is.rule(
  '"backup", or a name such as "broker 2"',
  (value) => typeof value === 'string' && /^(backup|broker [1-9]\d*)$/.test(value),
);

const outcomes: Readonly<Record<number, RepairedRange['outcome']>> = {
  [RepairOutcome.REPAIRED]: 'repaired',
  [RepairOutcome.GIVEN_UP]: 'given-up',
  [RepairOutcome.REPAIRABLE]: 'repairable',
  [RepairOutcome.SOURCE_DOWN]: 'source-down',
};

/** `bounds` applies to each call. */
export async function repairPartition(
  metadata: Metadata,
  { topic, partition }: PartitionRef,
  request: {
    readonly clientId: string;
    readonly dryRun: boolean;
    readonly unsafeLoseRecords: boolean;
    readonly goneSources: string[];
    readonly repairId: string;
  },
  bounds: Parameters<typeof askLeaders>[2],
): Promise<PartitionRepair> {
  const ranges: RepairedRange[] = [];
  const warnings = new Set<string>();
  const topicPartition = { topic, partition };
  let fromOffset = 0n;
  do {
    const step = { ...request, topicPartition, fromOffset };
    const [response] = await askLeaders(
      metadata,
      [{ topic, partition, extra: undefined }],
      bounds,
      async (channel, _, call) => [await channel.unary(ConsumerService.method.repairPartition, step, call)],
    );
    ranges.push(...(response?.ranges ?? []).map(rangeOf));
    for (const warning of response?.warnings ?? []) warnings.add(warning);
    fromOffset = response?.nextOffset ?? 0n;
  } while (fromOffset !== 0n);
  return { topic, partition, ranges, warnings: [...warnings] };
}

function rangeOf(range: CorruptRange): RepairedRange {
  const { brokerId, startOffset, endOffset, outcome, source, keptPath, unreadableSources } = range;
  return {
    brokerId,
    startOffset: Number(startOffset),
    endOffset: Number(endOffset),
    outcome: outcomes[outcome] ?? 'no-copy',
    source,
    keptPath,
    unreadableSources,
  };
}
