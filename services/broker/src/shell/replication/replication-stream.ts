/**
 * The follower's end of a ReplicateStream. It passes each message to the receiver and sends each response once the data
 * is durable. It stops reading the stream when the unacknowledged messages reach a byte limit. It also sends one
 * unsolicited response for each replica that fails.
 *
 * Responses that are ready together share a message, once the leader has shown that it understands groups. No response
 * ever waits for another, even if their requests arrived together.
 */
import { type BufferPool, chunksOf } from '@fleetmq/shared';
import { decodeReplicateGroup, encodeReplicateAnswers, type ReplicateAnswer } from '../../wire/replicate.ts';
import { groupSizeMax } from '../../wire/replicate-group.ts';
import { Wakeup } from '../wakeup.ts';
import type { ReplicationReceiver } from './follower.ts';

export interface ReplicationStreamOptions {
  readonly receiver: Pick<ReplicationReceiver, 'addStream' | 'handle'>;
  /** The pool that holds large requests. */
  readonly buffers: BufferPool;
  /** The maximum unacknowledged bytes. Default 32 MiB. */
  readonly bytesMax: number;
  readonly signal: AbortSignal;
}

/** What a message counts in addition to its batches and producer state. */
const overheadBytes = 100;

export async function* runReplicationStream(
  requests: AsyncIterable<Uint8Array>,
  { receiver, buffers, bytesMax, signal }: ReplicationStreamOptions,
): AsyncGenerator<Uint8Array, void, undefined> {
  const changed = new Wakeup();
  const room = new Wakeup();
  let answers: ReplicateAnswer[] = [];
  let answersPerMessage = 1;
  let unanswered = 0;
  let bytes = 0;
  let isOver = false;
  const push = (answer: ReplicateAnswer): void => {
    answers.push(answer);
    changed.set();
  };
  const removeStream = receiver.addStream(push);
  const handle = (request: Uint8Array): void => {
    // Decode before counting: an invalid request gets no response, so the stream must not wait for one.
    const messages = decodeReplicateGroup(request);
    if (messages.length > 1) answersPerMessage = groupSizeMax;
    const lease = buffers.leaseOf(request);
    for (const message of messages) {
      // Each message counts separately, so that a stalled partition does not hold the share of the others.
      const length = overheadBytes + message.batches.length + message.producerState.length;
      unanswered++;
      bytes += length;
      const onAnswer = (answer: ReplicateAnswer): void => {
        unanswered--;
        bytes -= length;
        push(answer);
        room.set();
      };
      lease?.retain();
      receiver.handle(message, onAnswer, lease);
    }
    lease?.release();
  };
  const read = async (): Promise<void> => {
    try {
      for await (const request of requests) {
        handle(request);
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
      for (const group of chunksOf(ready, answersPerMessage)) yield encodeReplicateAnswers(group);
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
