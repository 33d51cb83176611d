/** Visits the records of a batch as bulk work. */
import { StepMeter, type Steps } from '@fleetmq/shared';
import type { OpenBatch } from './decode.ts';
import { type RecordView, viewRecords } from './record-view.ts';

export function* eachRecordOf(batch: OpenBatch, visit: (record: RecordView) => void): Steps<void> {
  const meter = new StepMeter();
  for (const record of viewRecords(batch)) {
    visit(record);
    if (meter.add()) yield;
  }
}
