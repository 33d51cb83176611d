/** Runs a key index on a test log, and pages through lookups. */
import type { ValidatedBatch } from '@fleetmq/record';
import { erasureBatch } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { type Disk, silentLogger, toOffset } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { KeyIndex } from '../keys/key-index.ts';
import { KeyRanges } from '../keys/key-ranges.ts';
import { type LookupBudget, type LookupRequest, type LookupResult, lookUp } from '../keys/lookup.ts';
import type { FoundRecord } from '../keys/record-reader.ts';
import { type KeyIndexLimits, KeyIndexResources } from '../keys/resources.ts';
import type { IndexSource } from '../keys/source.ts';
import type { PartitionLog } from '../partition-log.ts';
import { folder } from './batches.ts';

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);

export function select(keys: readonly string[], prefixes: readonly string[] = []): KeyRanges {
  return KeyRanges.of(keys.map(encode), prefixes.map(encode));
}

export function erasureMarker(key: string, fromOffset: number, toOffset: number): ValidatedBatch {
  return erasureBatch({ key: encode(key), fromOffset, toOffset });
}

export function sourceOf(log: PartitionLog): IndexSource {
  const stableEnd = (): number => log.lastStableOffset(log.durableEndOffset);
  return {
    log,
    startOffset: () => log.startOffset,
    stableEnd,
    highWatermark: () => log.durableEndOffset,
    async read(from, maxBytes) {
      const read = await log.read({ from: toOffset(from), upTo: log.durableEndOffset, maxBytes, fromDisk: true });
      return { ...read, aborted: log.abortedTransactions(read.baseOffset, read.nextOffset) };
    },
  };
}

export function indexOf(disk: Disk, source: IndexSource, limits: Partial<KeyIndexLimits> = {}): KeyIndex {
  const ignore = (): void => undefined;
  const ports = { disk, checksum: nodeChecksum, codecs: nodeCodecs, logger: silentLogger };
  return new KeyIndex(
    source,
    folder,
    new KeyIndexResources({ ...ports, admitWrite: ignore, onScanned: ignore }, limits),
  );
}

export async function buildFully(index: KeyIndex): Promise<void> {
  while (await index.catchUp('local'));
  while (await index.catchUp('remote'));
  while (await index.merge(async () => undefined));
}

/** A call that is late after `steps` looks at the clock, and full after `records` records. */
export function budgetOf(steps = Number.POSITIVE_INFINITY, records = Number.POSITIVE_INFINITY): LookupBudget {
  const left = { steps, records };
  return {
    isLate: () => left.steps-- <= 0,
    wait: async (promise) => ({ value: await promise }),
    admit: () => left.records-- > 0,
  };
}

export type Query = Pick<LookupRequest, 'keys'> & Partial<LookupRequest>;

export function lookUpOnce(index: KeyIndex, query: Query, budget: LookupBudget = budgetOf()): Promise<LookupResult> {
  const range = { from: index.source.startOffset(), to: index.source.stableEnd() };
  const defaults = { order: 'newest-first', limit: Number.POSITIVE_INFINITY, mayHaveMarkers: true } as const;
  return lookUp(index, { ...range, ...defaults, ...query }, budget);
}

/** Continues a lookup to its end, and throws its first error. */
export async function lookUpAll(
  index: KeyIndex,
  query: Query,
  nextBudget: () => LookupBudget = budgetOf,
): Promise<FoundRecord[]> {
  const records: FoundRecord[] = [];
  for (let { position } = query; ;) {
    const result = await lookUpOnce(index, { ...query, position }, nextBudget());
    if (result.error !== undefined) throw result.error;
    records.push(...result.records);
    if (result.isFinished) return records;
    position = result.position;
  }
}
