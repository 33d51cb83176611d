/** Records on a request's span when its batch is appended, durable on the leader, and committed. */
import type { AppendOutcome } from '@fleetmq/log';
import type { RequestSpan } from '@fleetmq/telemetry';
import type { AckRule } from '../../domain/custom-acks.ts';
import type { Replica } from '../partitions/replica.ts';

/**
 * Returns the function to call when the batch is acknowledged. The span ends with the response, so it lacks the steps
 * that the request's acknowledgment level does not wait for.
 */
export function traceAppend(
  span: RequestSpan,
  replica: Replica,
  rule: AckRule,
  { kind, baseOffset, endOffset }: AppendOutcome,
): () => void {
  const batch = {
    'messaging.destination.name': replica.topic,
    'messaging.destination.partition.id': String(replica.partition),
    'messaging.batch.message_count': endOffset - baseOffset,
    'fleetmq.offset': baseOffset,
  };
  span.addEvent(kind === 'appended' ? 'appended' : 'deduplicated', batch);
  replica.whenDurable(endOffset, (error) => {
    if (error === undefined) span.addEvent('durable', batch);
  });
  return () => {
    if (rule.kind === 'committed') span.addEvent('committed', batch);
  };
}
