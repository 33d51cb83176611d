/** Converts the schedules of QueueService. */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { JobSchedule, NewSchedule } from '@fleetmq/coordinator';
import { JobScheduleSchema, type JobSchedule as ScheduleMessage } from '@fleetmq/gen/client/queue';
import { RecordSchema } from '@fleetmq/gen/common/types';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { DomainError, jobDelayHeader, jobIdHeader } from '@fleetmq/shared';

export function scheduleFromProto(
  { id, cron, timeZone, every, record, skipIfPending }: ScheduleMessage = create(JobScheduleSchema),
): NewSchedule {
  if (record?.value === undefined) throw new DomainError('INVALID_REQUEST', 'a schedule needs a record with a value');
  const reserved = record.headers.find(({ key }) => key === jobIdHeader || key === jobDelayHeader);
  if (reserved) throw new DomainError('INVALID_REQUEST', `a schedule cannot have the header ${reserved.key}`);
  return {
    id,
    cron,
    timeZone,
    everyMs: durationFromProto(every, 'every') ?? 0,
    record: toBinary(RecordSchema, record),
    ...(skipIfPending && { skipsIfPending: true }),
  };
}

export function scheduleToProto(
  { id, cron, timeZone, everyMs, record, nextMs, skipsIfPending = false }: JobSchedule,
  problem = '',
): ScheduleMessage {
  return create(JobScheduleSchema, {
    id,
    cron,
    timeZone,
    ...(everyMs > 0 && { every: durationToProto(everyMs) }),
    record: fromBinary(RecordSchema, record),
    nextTime: timestampFromMs(nextMs),
    problem,
    skipIfPending: skipsIfPending,
  });
}
