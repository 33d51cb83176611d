/** Reads, in one pass, what a gateway needs to forward a request of QueueService. */
import type { DescMessage } from '@bufbuild/protobuf';
import { PollJobsRequestSchema } from '@fleetmq/gen/client/queue';
import { PollQueuesRequestField } from '@fleetmq/gen/fields';
import { pollsPerCallMax, readBytes, readText, visitFields, WireReader } from '@fleetmq/shared';

/** The gateway rejects only IDs longer than this. It leaves the actual limit to the coordinator, which has its own error message. */
export const idBytesMax = 65_536;

/** A field that the request lacks has its default. */
export interface QueueRequest {
  readonly queue: string;
  readonly workerId: string;
  readonly mayWait: boolean;
}

/** Throws INVALID_REQUEST. */
export function readQueueRequest(schema: DescMessage, request: Uint8Array): QueueRequest {
  const { queue, workerId, maxWait } = schema.field;
  const found = { queue: '', workerId: '', mayWait: false };
  visitFields(new WireReader(request), (field, reader) => {
    if (field === queue?.number) found.queue = readText(reader, 'an ID', idBytesMax);
    else if (field === workerId?.number) found.workerId = readText(reader, 'an ID', idBytesMax);
    else if (field === maxWait?.number) found.mayWait = true;
  });
  return found;
}

/** Reads the polls of a PollQueuesRequest. The broker refuses one that has too many. Throws INVALID_REQUEST. */
export function readPolls(request: Uint8Array): QueueRequest[] {
  const polls: QueueRequest[] = [];
  visitFields(new WireReader(request), (field, reader) => {
    if (field === PollQueuesRequestField.polls && polls.length < pollsPerCallMax)
      polls.push(readQueueRequest(PollJobsRequestSchema, readBytes(reader, 'polls')));
  });
  return polls;
}
