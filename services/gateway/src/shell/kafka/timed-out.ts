/**
 * Chooses the error for a request in a transaction that has timed out, or that an operator has aborted.
 *
 * A client with an epoch per transaction (KIP-890) gets TRANSACTION_ABORTABLE, so that it can abort and continue. Kafka fences it
 * instead, and Kafka Streams relies on that: it replaces a fenced producer, but shuts down after TRANSACTION_ABORTABLE.
 *
 * No response to EndTxn suits both, because each code that Streams survives there is fatal to Java's producer. Streams is therefore
 * recognized by its client ID, whose pattern is documented under its setting `client.id`. Applications choose only the prefix.
 */
import type { ErrorTable } from '@fleetmq/kafka';

const streamsProducer = /-StreamThread-\d+-producer$/;

export function timedOutErrors(hasOwnEpochs: boolean, clientId: string): ErrorTable {
  const canAbort = hasOwnEpochs && !streamsProducer.test(clientId);
  return { TRANSACTION_ABORTED: canAbort ? 'TRANSACTION_ABORTABLE' : 'INVALID_PRODUCER_EPOCH' };
}
