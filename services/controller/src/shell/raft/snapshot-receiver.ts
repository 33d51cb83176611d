/**
 * Receives a snapshot as a stream of chunks, verifies each chunk and the whole, and passes it on as one MsgSnap. Only a
 * complete, valid snapshot is stepped, so an interrupted transfer leaves this node unchanged. The storage makes it
 * durable before the core responds.
 *
 * A partial snapshot stays in memory until a different one arrives. The sender asks how much was received by sending
 * only a header, and resumes from there. At most one snapshot is held, from any leader, and a newer one replaces it.
 */
import type { InstallSnapshotHeader, InstallSnapshotRequest, RaftEnvelope } from '@fleetmq/gen/controller/raft';
import { checkVersion } from '@fleetmq/metadata/wire';
import { createMessage, type Message } from '@fleetmq/raft';
import { type Checksum, DomainError, toSafeInteger } from '@fleetmq/shared';
import { configurationFromProto } from '../../wire/raft-entries.ts';
import { toIndex, toTerm } from '../../wire/raft-messages.ts';
import type { RaftIdentity } from './raft-identity.ts';

export interface SnapshotReceiverOptions {
  readonly controllerId: number;
  readonly identity: Pick<RaftIdentity, 'check'>;
  readonly checksum: Checksum;
  /** The size limit for a snapshot. Default 240 MiB (`raft.snapshot-bytes-max`). */
  readonly snapshotBytesMax: number;
  /** How long writing the snapshot to disk may take. Default 30 s. */
  readonly answerTimeoutMs: number;
}

/** A partly received snapshot. */
interface Incoming {
  readonly key: string;
  readonly data: Uint8Array;
  receivedBytes: number;
}

/** `message` is undefined if only a header arrived or the snapshot is incomplete. */
export interface ReceivedSnapshot {
  readonly sender: RaftEnvelope | undefined;
  readonly message: Message | undefined;
  readonly receivedBytes: number;
}

export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  #receiving: AbortController | undefined;
  #incoming: Incoming | undefined;

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
  }

  get answerTimeoutMs(): number {
    return this.#options.answerTimeoutMs;
  }

  /** Throws INVALID_REQUEST for a corrupt chunk, or for one that does not start where the previous one ended. */
  async receive(parts: AsyncIterable<InstallSnapshotRequest>, signal: AbortSignal): Promise<ReceivedSnapshot> {
    const iterator = parts[Symbol.asyncIterator]();
    const header = await this.#header(iterator);
    const { envelope: sender } = header;
    const from = await this.#options.identity.check(sender, { kind: 'leader' });
    this.#receiving?.abort(new DomainError('CANCELLED', 'superseded by another snapshot transfer'));
    const replaced = new AbortController();
    this.#receiving = replaced;
    const incoming = this.#incomingOf(header);
    const hasChunks = await this.#collect(incoming, iterator, AbortSignal.any([signal, replaced.signal]));
    const { receivedBytes, data } = incoming;
    if (receivedBytes < data.length || (!hasChunks && data.length > 0))
      return { sender, message: undefined, receivedBytes };
    this.#incoming = undefined;
    if (this.#options.checksum.crc32(data) !== header.crc32) {
      throw new DomainError('INVALID_REQUEST', `checksum mismatch in the snapshot (${data.length} bytes)`);
    }
    return { sender, message: this.#message(header, from, data), receivedBytes };
  }

  async #header(iterator: AsyncIterator<InstallSnapshotRequest>): Promise<InstallSnapshotHeader> {
    const first = await iterator.next();
    const part = first.done === true ? undefined : first.value.part;
    if (part?.case !== 'header')
      throw new DomainError('INVALID_REQUEST', 'the snapshot stream does not start with a header');
    checkVersion(part.value.version);
    return part.value;
  }

  /** Resumes if the header names the same snapshot, and otherwise starts over. */
  #incomingOf(header: InstallSnapshotHeader): Incoming {
    const { snapshotBytesMax } = this.#options;
    const size = toSafeInteger<number>(header.sizeBytes, 'snapshot size');
    if (size > snapshotBytesMax) {
      throw new DomainError(
        'REQUEST_TOO_LARGE',
        `the snapshot is too large: ${size} bytes (limit ${snapshotBytesMax})`,
      );
    }
    const key = [header.snapshotIndex, header.snapshotTerm, size, header.crc32].join();
    if (this.#incoming?.key !== key) this.#incoming = { key, data: new Uint8Array(size), receivedBytes: 0 };
    return this.#incoming;
  }

  /** Returns false if the stream had no chunks. */
  async #collect(
    incoming: Incoming,
    iterator: AsyncIterator<InstallSnapshotRequest>,
    signal: AbortSignal,
  ): Promise<boolean> {
    let position: number | undefined;
    for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) {
      signal.throwIfAborted();
      const { part } = next.value;
      if (part.case !== 'chunk') throw new DomainError('INVALID_REQUEST', 'the snapshot stream has a second header');
      const { data } = part.value;
      // The first chunk may start anywhere within the bytes already received.
      const begin = toSafeInteger<number>(part.value.position, 'chunk offset');
      if (
        begin !== (position ?? Math.min(begin, incoming.receivedBytes)) ||
        begin + data.length > incoming.data.length
      ) {
        throw new DomainError(
          'INVALID_REQUEST',
          `a snapshot chunk starts at byte ${begin}, expected ${position ?? incoming.receivedBytes}`,
        );
      }
      if (this.#options.checksum.crc32(data) !== part.value.crc32) {
        throw new DomainError('INVALID_REQUEST', `checksum mismatch in the snapshot chunk at byte ${begin}`);
      }
      incoming.data.set(data, begin);
      position = begin + data.length;
      incoming.receivedBytes = position;
    }
    return position !== undefined;
  }

  #message(header: InstallSnapshotHeader, from: number, data: Uint8Array): Message {
    const { configuration } = header;
    if (configuration === undefined) throw new DomainError('INVALID_REQUEST', 'the snapshot has no configuration');
    return createMessage('MsgSnap', {
      from,
      to: this.#options.controllerId,
      term: toTerm(header.term),
      snapshot: {
        index: toIndex(header.snapshotIndex),
        term: toTerm(header.snapshotTerm),
        confState: configurationFromProto(configuration),
        data,
      },
    });
  }
}
