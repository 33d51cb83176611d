/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export { type Erasure, erases, erasureOf } from './erasure.ts';
export { type SingleRecord, singleRecordsOf } from './single-records.ts';
