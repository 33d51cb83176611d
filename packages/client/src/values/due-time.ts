/** The header with a job's exact due time. It must be followed by the delay, which applies wherever it is ignored or removed. */
import type { RecordHeader } from '@fleetmq/record';
import { jobDelayHeader, jobDueTimePrefix, jobIntendedTimePrefix } from '@fleetmq/shared';
import { codec, encodeText } from './serde.ts';

export function dueTimeHeaderOf(at: Date): RecordHeader {
  return { key: jobDelayHeader, value: encodeText(jobDueTimePrefix + Math.max(0, at.getTime())) };
}

/** Turns a due time that has a delay to fall back on into an intended time, which does not decide when the job is due. */
export function withoutDueTime(headers: readonly RecordHeader[]): RecordHeader[] {
  return headers.map((header, index) => {
    if (header.key !== jobDelayHeader || headers[index + 1]?.key !== jobDelayHeader) return header;
    return {
      key: jobDelayHeader,
      value: encodeText(jobIntendedTimePrefix + codec.string.decode(header.value).slice(1)),
    };
  });
}
