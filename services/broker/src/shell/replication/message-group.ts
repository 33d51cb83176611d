/** Collects the small messages of several feeds, which are then copied into one request. */
import type { RawMessage } from '@fleetmq/rpc';
import { type BufferPool, type Lease, transientBytes } from '@fleetmq/shared';
import { encodeReplicateGroup, type ReplicateMessage } from '../../wire/replicate.ts';
import { groupSizeMax } from '../../wire/replicate-group.ts';

/** A feed with more bytes to send gets its own request, which does not copy them. */
export const groupedBytesMax: number = 16 * 1024;
/** The follower starts on a request only once all of it has arrived, so a group stays small. */
const fullAtBytes = 64 * 1024;

export class MessageGroup {
  #messages: ReplicateMessage[] = [];
  #leases: Lease[] = [];
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  get isFull(): boolean {
    return this.#messages.length >= groupSizeMax || this.#bytes >= fullAtBytes;
  }

  /** `lease` covers the message's batches, and is released once they have been copied. */
  add(message: ReplicateMessage, lease?: Lease): void {
    if (lease !== undefined) this.#leases.push(lease);
    this.#messages.push(message);
    this.#bytes += message.batches.length;
  }

  /** Encodes the request and empties the group. */
  take(buffers?: BufferPool): RawMessage {
    let memory: Lease | undefined;
    const request = encodeReplicateGroup(this.#messages, (length) => {
      memory = buffers?.take(length);
      return memory?.bytes ?? transientBytes(length);
    });
    for (const lease of this.#leases) lease.release();
    this.#messages = [];
    this.#leases = [];
    this.#bytes = 0;
    return memory === undefined ? request : { pieces: [request], release: () => memory?.release() };
  }
}
