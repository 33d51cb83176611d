/**
 * The follower's end of a ReplicateStream. It passes each message to the receiver and sends each response once the data
 * is durable. It stops reading the stream when the unacknowledged messages reach a byte limit. It also sends one
 * unsolicited response for each replica that fails.
 */
import type { BufferPool } from '@fleetmq/shared';
import { decodeReplicate, encodeReplicateAnswer, type ReplicateAnswer } from '../../wire/replicate.ts';
import { Wakeup } from '../wakeup.ts';
import type { ReplicationReceiver } from './follower.ts';

export interface ReplicationStreamOptions {
  readonly receiver: ReplicationReceiver;
  /** The pool that holds large requests. */
  readonly buffers: BufferPool;
  /** The maximum unacknowledged bytes. Default 32 MiB. */
  readonly bytesMax: number;
  readonly signal: AbortSignal;
}

export async function* runReplicationStream(
  requests: AsyncIterable<Uint8Array>,
  { receiver, buffers, bytesMax, signal }: ReplicationStreamOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const changed = new Wakeup();
  const room = new Wakeup();
  let answers: Uint8Array[] = [];
  let unanswered = 0;
  let bytes = 0;
  let isOver = false;
  const push = (answer: ReplicateAnswer): void => {
    answers.push(encodeReplicateAnswer(answer));
    changed.set();
  };
  const removeStream = receiver.addStream(push);
  const read = async (): Promise<void> => {
    try {
      for await (const request of requests) {
        // Decode before counting: an invalid message gets no response, so the stream must not wait for one.
        const message = decodeReplicate(request);
        unanswered++;
        // The request's memory may have been freed by the time of the response.
        const { length } = request;
        bytes += length;
        const onAnswer = (answer: ReplicateAnswer): void => {
          unanswered--;
          bytes -= length;
          push(answer);
          room.set();
        };
        receiver.handle(message, onAnswer, buffers.leaseOf(request));
        while (bytes > bytesMax && !signal.aborted) await room.wait();
        if (signal.aborted) return;
      }
    } finally {
      isOver = true;
      changed.set();
    }
  };
  const reading = read();
  // An error in the request stream is thrown below, once all earlier requests have their responses.
  reading.catch(() => undefined);
  const onAbort = (): void => {
    room.set();
    changed.set();
  };
  signal.addEventListener('abort', onAbort, { once: true });
  try {
    while (!signal.aborted) {
      const ready = answers;
      answers = [];
      for (const answer of ready) yield answer;
      if (answers.length > 0) continue;
      if (isOver && unanswered === 0) break;
      await changed.wait();
    }
    if (!signal.aborted) await reading;
  } finally {
    removeStream();
    signal.removeEventListener('abort', onAbort);
    isOver = true;
    room.set();
  }
}
