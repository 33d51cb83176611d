/** What only our own packages share. Any release may change it. */
export { openFrame } from './compaction/thinning.ts';
export { MarkerSet } from './erasure/marker-set.ts';
export { type FrameMeans, thinFrame } from './erasure/thin-frame.ts';
export { KeyIndex } from './keys/key-index.ts';
export { KeyRanges, selectedKeyBytesMax } from './keys/key-ranges.ts';
export {
  type LookupBudget,
  type LookupPosition,
  type LookupRequest,
  type LookupResult,
  lookUp,
} from './keys/lookup.ts';
export type { FoundRecord } from './keys/record-reader.ts';
export { KeyIndexResources } from './keys/resources.ts';
export { hasKeyIndex } from './keys/run-files.ts';
export type { IndexSource } from './keys/source.ts';
export { IdempotencyWindow } from './producers/idempotency.ts';
export { type Damage, DamagedRangeError, type OffsetRange } from './repair/damage.ts';
