/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export { type Erasure, erases, erasureOf, isErasureMarker } from './erasure.ts';
export { erasureBatch } from './erasure-marker.ts';
export { type SingleRecord, singleRecordsOf } from './single-records.ts';
