/**
 * Opens each record once for all the feeds that send it at about the same time, so that they share its encodings. A message is
 * reused only for equal bytes, so no caller can get another's. Messages are forgotten after a second, or at the size limit.
 */
import type { Timer, Timers } from '@fleetmq/shared';
import type { HistoryPage } from '../../wire/keys.ts';
import { PlacedMessage } from '../../wire/watch/placed-message.ts';
import { openEntry, type PlacedErasure } from '../../wire/watch/responses.ts';

interface Recent {
  readonly frame: Uint8Array;
  readonly message: PlacedMessage;
}

const keepMs = 1_000;
/** This is small, because whatever is kept survives collections of the young generation, which copy it. */
const bytesMax = 512 * 1024;
/** A message's objects, and the encodings of a short one. */
const overheadBytes = 4_096;
/**
 * The latest message of this size has a place of its own for as long as it is in use. Each copy of its encodings would count against
 * the memory for responses, so other traffic must not displace it during its broadcast.
 */
const longBytes = 64 * 1024;

export class RecentMessages implements Disposable {
  readonly #timers: Timers;
  /** By a hash of the frame. */
  readonly #recent = new Map<number, Recent>();
  #bytes = 0;
  #long: Recent | undefined;
  #isLongUsed = false;
  #timer: Timer | undefined;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** `frame` is an entry of `batches`, with one record or an erasure marker. */
  open(partition: number, frame: Uint8Array): PlacedMessage | PlacedErasure {
    const hash = hashOf(partition, frame);
    const isLong = frame.length >= longBytes;
    this.#isLongUsed ||= isLong;
    const known = isLong ? this.#long : this.#recent.get(hash);
    const isSame = known?.message.partition === partition && (known.frame === frame || isEqual(known.frame, frame));
    if (isSame) return known.message;
    const entry = openEntry(partition, frame);
    if ('record' in entry) this.#add(hash, { frame, message: entry });
    return entry;
  }

  /** Only long messages are shared, because the pages of different visitors would displace the messages of a broadcast. */
  messagesOf({ records }: Pick<HistoryPage, 'records'>): PlacedMessage[] {
    const entries = records.map(({ partition, record: { encoded } }) =>
      encoded.length >= longBytes ? this.open(partition, encoded) : openEntry(partition, encoded),
    );
    return entries.filter((entry) => entry instanceof PlacedMessage);
  }

  [Symbol.dispose](): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#long = undefined;
    this.#forget();
  }

  #add(hash: number, recent: Recent): void {
    this.#timer ??= this.#timers.after(keepMs, () => this.#expire());
    if (recent.frame.length >= longBytes) {
      this.#long = recent;
      return;
    }
    const bytes = recent.frame.length + overheadBytes;
    if (this.#bytes + bytes > bytesMax) this.#forget();
    this.#recent.set(hash, recent);
    this.#bytes += bytes;
  }

  #expire(): void {
    this.#forget();
    if (!this.#isLongUsed) this.#long = undefined;
    this.#isLongUsed = false;
    this.#timer = this.#long && this.#timers.after(keepMs, () => this.#expire());
  }

  #forget(): void {
    this.#recent.clear();
    this.#bytes = 0;
  }
}

/** A frame begins with its length and its offset. */
function hashOf(partition: number, frame: Uint8Array): number {
  let hash = partition;
  for (let at = 0; at < 12; at++) hash = (Math.imul(hash, 257) + (frame[at] ?? 0)) & 0x3fff_ffff;
  return hash;
}

function isEqual(left: Uint8Array, right: Uint8Array): boolean {
  return left.length === right.length && Buffer.compare(left, right) === 0;
}
