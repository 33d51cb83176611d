export { BatchBuilder, type RecordHeader } from './builder.ts';
export { type BuildOptions, type BuiltBatch, ClosedRecords, headerRoom } from './closed-records.ts';
export { clipGap, emptiedFrame, type Gap, gapBytes, gapFrame, gapOffsetsMax, isGap, thinnedFrame } from './compact.ts';
export {
  type BackgroundCodec,
  type Codec,
  type Codecs,
  codecsOf,
  inflateRecords,
  inflateRecordsInBackground,
  noCodecs,
  overInflationCap,
  requireCodec,
} from './compression.ts';
export { type OpenBatch, type OpenBatchOptions, openBatch, openBatchInBackground, readOffsets } from './decode.ts';
export { type Digest, DigestBuilder, isSameDigest } from './digest.ts';
export { eachRecordOf } from './each-record.ts';
export { type Erasure, erases, erasureAt, erasureOf, isErasureMarker } from './erasure.ts';
export { erasureBatch } from './erasure-marker.ts';
export { batchOfFrame, FrameCursor, nextValidFrame, splitFrames } from './frames.ts';
export { halveBatch } from './halves.ts';
export {
  type BatchHeader,
  decodeText,
  emptyHeader,
  readBatchHeader,
  readTrailer,
  recordsChecksum,
  Trailer,
} from './header.ts';
export { type CheckedImport, checkImportedBatch, digestStoredBatch, type ImportedBatch } from './imported.ts';
export {
  inflateFrame,
  inflateFrames,
  UnreadableFrameError,
} from './inflate.ts';
export { headersMaxOf, manyHeadersMax, ordinaryBytesMax, transcodingLimitsOf } from './large-records.ts';
export {
  attribute,
  batchField,
  checksumBytes,
  codecId,
  frameBytesMax,
  frameBytesMin,
  frameTag,
  looseRecordTag,
  recordField,
  recordTag,
  sequenceModulus,
  trailerBytes,
} from './layout.ts';
export {
  type BatchLimits,
  corruptBatch,
  defaultBatchLimits,
  defaultInflationLimits,
  type InflationLimits,
  inflationCap,
  storedInflationLimits,
} from './limits.ts';
export { looseRecords } from './loose.ts';
export { type EndOfTransaction, markerBatch } from './marker.ts';
export { asTransactional, transactionalIdsOf, withBaseSequence } from './producer-fields.ts';
export {
  decodeRecords,
  RecordCursor,
  RecordView,
  recordBytesField,
  viewRecords,
} from './record-view.ts';
export { hasSameRecords } from './same-records.ts';
export {
  frameEnds,
  frameSize,
  joinFrame,
  type LeaderFields,
  sealFrame,
  sealInto,
} from './seal.ts';
export { singleRecordsOf } from './single-records.ts';
export { BatchSlices } from './slices.ts';
export { readTimestampMs, timestampBytesMax, writeTimestamp } from './timestamp.ts';
export { type ValidatedBatch, validateProduced } from './validate.ts';
export { type CompressedRecords, inspectCompressed, verifyCompressed } from './verify.ts';
