/**
 * Sends snapshots to other controllers in checksummed chunks, at a limited rate so that heartbeats and entries to the
 * same node still get through. Each node has at most one transfer, and a newer snapshot replaces an older one. To
 * resume an interrupted transfer, the sender first sends only a header to learn how much the receiver has kept.
 *
 * A transfer is abandoned, and the core is notified, if the receiver accepts no chunk for `stallTimeoutMs` or does not
 * respond within `answerTimeoutMs` of the last one.
 */
import { create } from '@bufbuild/protobuf';
import type { Client } from '@connectrpc/connect';
import {
  type ControllerRaftService,
  type InstallSnapshotRequest,
  InstallSnapshotRequestSchema,
  type InstallSnapshotResponse,
  type RaftEnvelope,
} from '@fleetmq/gen/controller/raft';
import { apiVersion } from '@fleetmq/metadata';
import type { Message, Snapshot } from '@fleetmq/raft';
import {
  afterRunning,
  type Checksum,
  type Clock,
  DomainError,
  type Logger,
  type Timers,
  toSafeInteger,
} from '@fleetmq/shared';
import { configurationToProto } from '../../wire/raft-entries.ts';
import * as wire from '../../wire/raft-messages.ts';
import type { RaftDriver } from './raft-driver.ts';

export interface SnapshotSenderOptions {
  readonly client: (controllerId: number) => Client<typeof ControllerRaftService>;
  readonly driver: Pick<RaftDriver, 'step' | 'reportSnapshot'>;
  readonly envelopeFor: (controllerId: number) => RaftEnvelope;
  /** Throws unless the response comes from this controller. */
  readonly check: (controllerId: number, envelope: RaftEnvelope | undefined) => Promise<void>;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** The snapshot bytes per message, at most 1 MiB. Default 256 KiB. */
  readonly chunkBytes: number;
  /** The transfer rate to each node. Default 64 MiB. */
  readonly bytesPerSecond: number;
  /** How long to wait for the receiver to accept a chunk. Default 5 s. */
  readonly stallTimeoutMs: number;
  /** How long to wait for the response after the last chunk, while the receiver writes to disk. Default 30 s. */
  readonly answerTimeoutMs: number;
}

/** The transfer of one snapshot to one node. */
interface Transfer {
  readonly message: Message;
  readonly snapshot: Snapshot;
  readonly crc32: number;
  readonly giveUp: AbortController;
}

export class SnapshotSender {
  readonly #options: SnapshotSenderOptions;
  readonly #running = new Map<number, AbortController>();
  /** For each node, the checksum of the snapshot whose transfer was last interrupted. */
  readonly #broken = new Map<number, number>();

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
  }

  /** Resolves when the snapshot has arrived or the transfer is abandoned. Rejects only if the core fails. */
  async send(message: Message, stopping: AbortSignal): Promise<void> {
    const { driver, logger, checksum } = this.#options;
    const { to } = message;
    const snapshot = message.snapshot as Snapshot;
    this.#running.get(to)?.abort(new DomainError('CANCELLED', 'superseded by a newer snapshot'));
    const replaced = new AbortController();
    this.#running.set(to, replaced);
    const isOver = AbortSignal.any([stopping, replaced.signal]);
    const transfer = { message, snapshot, crc32: checksum.crc32(snapshot.data), giveUp: new AbortController() };
    try {
      const response = await this.#transfer(transfer, AbortSignal.any([isOver, transfer.giveUp.signal]));
      if (isOver.aborted) return;
      this.#broken.delete(to);
      driver.reportSnapshot(to, 'finished');
      driver.step(wire.snapshotResponseFromProto(response, { from: to, to: message.from }));
    } catch (error) {
      if (isOver.aborted) return;
      this.#broken.set(to, transfer.crc32);
      logger.warn({ error, controller: to }, 'snapshot transfer failed');
      driver.reportSnapshot(to, 'failed');
    } finally {
      if (this.#running.get(to) === replaced) this.#running.delete(to);
    }
  }

  async #transfer(transfer: Transfer, signal: AbortSignal): Promise<InstallSnapshotResponse> {
    const { logger } = this.#options;
    const { message, snapshot, crc32 } = transfer;
    const from = this.#broken.get(message.to) === crc32 ? await this.#receivedBytes(transfer, signal) : 0;
    const fields = { controller: message.to, index: snapshot.index, bytes: snapshot.data.length, from };
    logger.info(fields, from === 0 ? 'sending a snapshot' : 'resuming an interrupted snapshot transfer');
    const response = await this.#call(transfer, from, signal);
    if (response.success || response.matchIndex > 0n) return response;
    throw new DomainError(
      'NOT_AVAILABLE',
      `controller ${message.to} kept only ${response.receivedBytes} bytes of the snapshot`,
    );
  }

  /** Returns the position to resume from. The last byte is always resent, because a header alone is only a query. */
  async #receivedBytes(transfer: Transfer, signal: AbortSignal): Promise<number> {
    const { data } = transfer.snapshot;
    const { receivedBytes } = await this.#call(transfer, data.length, signal);
    return Math.max(0, Math.min(data.length - 1, toSafeInteger<number>(receivedBytes, 'received bytes')));
  }

  async #call(transfer: Transfer, from: number, signal: AbortSignal): Promise<InstallSnapshotResponse> {
    const { client, check, stallTimeoutMs, answerTimeoutMs } = this.#options;
    const { message, giveUp } = transfer;
    const timeOut = (what: string) => (): void => giveUp.abort(new DomainError('TIMEOUT', what));
    let patience = afterRunning(
      this.#options,
      stallTimeoutMs,
      timeOut(`no chunk was accepted for ${stallTimeoutMs} ms`),
    );
    const onProgress = (isLast: boolean): void => {
      patience.cancel();
      const [ms, what] = isLast ? [answerTimeoutMs, 'no response'] : [stallTimeoutMs, 'no chunk was accepted'];
      patience = afterRunning(this.#options, ms, timeOut(`${what} for ${ms} ms`));
    };
    try {
      const response = await client(message.to).installSnapshot(this.#parts(transfer, from, onProgress), { signal });
      await check(message.to, response.envelope);
      return response;
    } finally {
      patience.cancel();
    }
  }

  async *#parts(
    transfer: Transfer,
    from: number,
    onProgress: (isLast: boolean) => void,
  ): AsyncGenerator<InstallSnapshotRequest> {
    const { checksum, chunkBytes } = this.#options;
    const { data } = transfer.snapshot;
    yield create(InstallSnapshotRequestSchema, { part: { case: 'header', value: this.#header(transfer) } });
    for (let position = from; position < data.length; position += chunkBytes) {
      onProgress(false);
      const bytes = data.subarray(position, position + chunkBytes);
      const chunk = { position: BigInt(position), data: bytes, crc32: checksum.crc32(bytes) };
      yield create(InstallSnapshotRequestSchema, { part: { case: 'chunk', value: chunk } });
      await this.#pause(bytes.length);
    }
    onProgress(true);
  }

  #header({ message, snapshot, crc32 }: Transfer) {
    const { data, index, term, confState } = snapshot;
    return {
      envelope: this.#options.envelopeFor(message.to),
      term: BigInt(message.term),
      leaderId: String(message.from),
      snapshotIndex: BigInt(index),
      snapshotTerm: BigInt(term),
      configuration: configurationToProto(confState),
      sizeBytes: BigInt(data.length),
      crc32,
      version: apiVersion,
    };
  }

  /** Waits as long as the rate limit requires for these bytes, which lets other messages through. */
  #pause(bytes: number): Promise<void> {
    const { timers, bytesPerSecond } = this.#options;
    return new Promise((resolve) => {
      timers.after((bytes / bytesPerSecond) * 1_000, resolve);
    });
  }
}
