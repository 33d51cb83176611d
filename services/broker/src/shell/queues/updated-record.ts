/** Puts the value that a worker has given its job into the job's record. */
import { fromBinary, toBinary } from '@bufbuild/protobuf';
import type { Job } from '@fleetmq/coordinator';
import { updatedValueOf } from '@fleetmq/coordinator';
import { RecordSchema } from '@fleetmq/gen/common/types';
import type { RunningQueue } from './running-queue.ts';

/** Returns the encoded record with the job's latest committed value. */
export async function withUpdatedValue(runner: RunningQueue, job: Job, record: Uint8Array): Promise<Uint8Array> {
  const { table, values } = runner.queue;
  const committed = runner.commit();
  // The commit has appended any pending value by now.
  const slot = values.get(job)?.slot;
  const logOffset = slot === undefined || table.isPending(slot) ? undefined : table.logOffsetOf(slot);
  await committed;
  if (logOffset === undefined) return record;
  const value = updatedValueOf(await runner.host.valueAt(logOffset));
  return toBinary(RecordSchema, { ...fromBinary(RecordSchema, record), value });
}
