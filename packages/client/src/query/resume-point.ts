/**
 * The exact position of a query or event feed. A gateway sends a checkpoint (a page token or cursor) only now and then,
 * and a stream that resumes there repeats the results that followed it. This class remembers the last offset delivered
 * in each partition since the checkpoint, and recognizes the repeats. It relies on each partition's results being in
 * offset order.
 *
 * Its text form is `CHECKPOINT` or `CHECKPOINT.OFFSETS`, both in base64url, so a saved position is exact too. The
 * checkpoint is empty if results arrived before the first one, and the stream then starts where the options say.
 */
import { base64Decode, base64Encode } from '@bufbuild/protobuf/wire';
import { DomainError } from '@fleetmq/shared';

export class ResumePoint {
  readonly #direction: 1 | -1;
  #checkpoint: Uint8Array = new Uint8Array(0);
  /** By partition, the last offset that the current stream has sent since the checkpoint. */
  readonly #recent = new Map<string, number>();
  /** By partition, the last offset that an earlier stream delivered, until the current stream has reached it. */
  #repeating = new Map<string, number>();

  /** `option` names the saved `text` in the error if it is malformed. */
  constructor(option: string, text: string | undefined, isNewestFirst = false) {
    this.#direction = isNewestFirst ? -1 : 1;
    if (text === undefined) return;
    try {
      const [, checkpoint, offsets] = /^([\w-]*)(?:\.([\w-]+))?$/.exec(text) as RegExpExecArray;
      this.#checkpoint = base64Decode(checkpoint as string);
      if (offsets !== undefined) this.#repeating = new Map(JSON.parse(new TextDecoder().decode(base64Decode(offsets))));
    } catch {
      throw new DomainError('INVALID_REQUEST', `${option} is malformed: pass it exactly as it was returned`);
    }
  }

  /** Whether the current stream may still send results that were already delivered. */
  get expectsRepeats(): boolean {
    return this.#repeating.size > 0;
  }

  /** Prepares for a new stream, and returns the checkpoint at which it must start. It is empty before the first one. */
  rewind(): Uint8Array {
    this.#repeating = this.#delivered();
    this.#recent.clear();
    return this.#checkpoint;
  }

  /** Records a checkpoint that covers everything the current stream has sent. An empty one is ignored. */
  advance(checkpoint: Uint8Array): void {
    if (checkpoint.length === 0) return;
    // A copy, so that the buffer of the response is not retained.
    this.#checkpoint = Uint8Array.from(checkpoint);
    this.#recent.clear();
  }

  /** Records a result, and returns false if it was already delivered. */
  accept(topic: string, partition: number, offset: number): boolean {
    const name = `${topic}/${partition}`;
    const last = this.#repeating.get(name);
    const lead = last === undefined ? 1 : (offset - last) * this.#direction;
    if (lead < 0) return false;
    if (last !== undefined) this.#repeating.delete(name);
    this.#recent.set(name, offset);
    return lead > 0;
  }

  /** Undefined before the first result or checkpoint. */
  toText(): string | undefined {
    const delivered = [...this.#delivered()];
    const offsets = delivered.length === 0 ? [] : [new TextEncoder().encode(JSON.stringify(delivered))];
    return [this.#checkpoint, ...offsets].map((bytes) => base64Encode(bytes, 'url')).join('.') || undefined;
  }

  #delivered(): Map<string, number> {
    return new Map([...this.#recent, ...this.#repeating]);
  }
}
