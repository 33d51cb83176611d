/** The header with a job's exact due time. It must be followed by the delay, which applies wherever it is ignored or removed. */
import type { RecordHeader } from '@fleetmq/record';
import { jobDelayHeader } from '@fleetmq/shared';
import { jobDueTimePrefix } from '@fleetmq/shared/internal';
import { encodeText } from './serde.ts';

export function dueTimeHeaderOf(at: Date): RecordHeader {
  return { key: jobDelayHeader, value: encodeText(jobDueTimePrefix + Math.max(0, at.getTime())) };
}

/** Removes a due time that has a delay to fall back on. */
export function withoutDueTime(headers: readonly RecordHeader[]): RecordHeader[] {
  return headers.filter(({ key }, index) => key !== jobDelayHeader || headers[index + 1]?.key !== jobDelayHeader);
}
