/** Internal to FleetMQ's own packages. Any release may change or remove these names. */

export { type Digest, DigestBuilder, isSameDigest } from './digest.ts';
export { eachRecordOf } from './each-record.ts';
export { type Erasure, erases, erasureAt, erasureOf, isErasureMarker } from './erasure.ts';
export { erasureBatch } from './erasure-marker.ts';
export { decodeText, emptyHeader } from './header.ts';
export { type CheckedImport, checkImportedBatch, digestStoredBatch, type ImportedBatch } from './imported.ts';
export { headersMaxOf, manyHeadersMax, ordinaryBytesMax, transcodingLimitsOf } from './large-records.ts';
export { asTransactional, transactionalIdsOf, withBaseSequence } from './producer-fields.ts';
export { hasSameRecords } from './same-records.ts';
export { sealInto } from './seal.ts';
export { type SingleRecord, singleRecordsOf } from './single-records.ts';
export { BatchSlices } from './slices.ts';
