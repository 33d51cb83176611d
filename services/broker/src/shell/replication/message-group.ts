/** Collects the small messages of several feeds, which are then copied into one request (metadata.version 18). */
import { encodeReplicateGroup, type ReplicateMessage } from '../../wire/replicate.ts';
import { groupSizeMax } from '../../wire/replicate-group.ts';

/** A feed with more bytes to send gets its own request, which does not copy them. */
export const groupedBytesMax: number = 16 * 1024;
/** The follower starts on a request only once all of it has arrived, so a group stays small. */
const fullAtBytes = 64 * 1024;

export class MessageGroup {
  #messages: ReplicateMessage[] = [];
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  get isFull(): boolean {
    return this.#messages.length >= groupSizeMax || this.#bytes >= fullAtBytes;
  }

  add(message: ReplicateMessage): void {
    this.#messages.push(message);
    this.#bytes += message.batches.length;
  }

  /** Encodes the request and empties the group. */
  take(): Uint8Array {
    const request = encodeReplicateGroup(this.#messages);
    this.#messages = [];
    this.#bytes = 0;
    return request;
  }
}
