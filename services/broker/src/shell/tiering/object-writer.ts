/**
 * Puts the next object of one partition's remote log into the store, during one leader epoch. It returns an object only
 * after it has read it back intact, and it deletes only those that it has written itself and never returned.
 */
import type { EndedTransaction } from '@fleetmq/log';
import type { MetadataImage, RemoteLog } from '@fleetmq/metadata';
import { assert, DomainError, type Logger, type Random } from '@fleetmq/shared';
import { gapFrames } from '../../domain/backup/restamp.ts';
import { summarize } from '../../domain/tiering/frames.ts';
import { formatRemote, remoteDirectory } from '../../domain/tiering/names.ts';
import { continuedSeries, type Extension } from '../../domain/tiering/remote-log.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Archive, Part } from '../store/archive.ts';
import { ignoreDomainError } from '../store/best-effort.ts';
import { encodeIndex, objectsPast } from '../store/remote-objects.ts';
import { readRun } from '../store/runs.ts';

export interface ObjectWriterOptions {
  readonly image: MetadataImage;
  readonly storeName: string;
  readonly objectBytes: number;
  readonly random: Random;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

export interface Contents {
  readonly from: number;
  readonly parts: readonly Part[];
  readonly aborted: readonly EndedTransaction[];
}

/** A read that starts within a part downloads it from its start, so smaller parts make seeks and backward queries cheaper. */
const partBytes = 128 * 1024;
export type Preceding = Pick<RemoteLog, 'endBytes' | 'peakTimeMs' | 'transactions'>;

export class ObjectWriter {
  readonly #replica: Replica;
  readonly #options: ObjectWriterOptions;
  /** The key of the last write, if it failed. The object may exist nevertheless. */
  #unverified: string | undefined;

  constructor(replica: Replica, options: ObjectWriterOptions) {
    this.#replica = replica;
    this.#options = options;
  }

  /** Writes the local log's frames from `from` on. Every transaction before `upTo` must have ended. */
  async copy(archive: Archive, remote: RemoteLog, from: number, upTo: number): Promise<Extension> {
    const { objectBytes, signal } = this.#options;
    const replica = this.#replica;
    await this.#deleteUnverified(archive);
    const { value: stray } = await objectsPast(archive, replica, from, signal).next();
    // A write that failed may still land, and nothing has verified it.
    const hasStrays = stray !== undefined || this.#unverified !== undefined;
    const series = continuedSeries(remote, this.#uncleanEpoch, hasStrays) ?? this.#randomId();
    const log = replica.openLog();
    const { parts, leases } = await readRun({ replica, log }, series, from, upTo, objectBytes, partBytes);
    const { startOffset } = parts[0] as Part;
    const { endOffset } = parts.at(-1) as Part;
    assert(startOffset <= from && from < endOffset, 'an object must continue the remote log without a gap');
    const aborted = [...log.abortedTransactions(from, endOffset)];
    const extension = await this.#write(archive, remote, { from, parts, aborted });
    for (const lease of leases) lease?.release();
    return extension;
  }

  /** Writes an object without records, for the lost offsets from the remote log's end to `endOffset`. */
  async skip(archive: Archive, remote: RemoteLog, endOffset: number): Promise<Extension> {
    const { topicId, partition, name } = this.#replica;
    const from = remote.endOffset;
    await this.#deleteUnverified(archive);
    const frames = gapFrames(
      { baseOffset: from, leaderEpoch: 0, appendTimeMs: remote.peakTimeMs },
      endOffset,
      archive.checksum,
    );
    const parts = [{ topicId, partition, series: this.#randomId(), startOffset: from, endOffset, frames }];
    const extension = await this.#write(archive, remote, { from, parts, aborted: [] });
    this.#options.logger.error(
      { partition: name, from, endOffset },
      'offsets are neither on the disk nor in the store',
    );
    return extension;
  }

  /** Writes frames that were read from a borrowed object. `earlier` describes the remote log before them. */
  async rewrite(archive: Archive, earlier: Preceding, contents: Contents): Promise<void> {
    await this.#deleteUnverified(archive);
    await this.#write(archive, earlier, contents);
  }

  async #write(archive: Archive, remote: Preceding, { from, parts, aborted }: Contents): Promise<Extension> {
    const { image, storeName, signal } = this.#options;
    const summary = summarize(parts, aborted, remote.transactions);
    const index = encodeIndex(archive, parts, summary.maxTimesMs, aborted);
    const bytes = parts.reduce((sum, { frames }) => sum + frames.length, 0);
    const maxTimeMs = Math.max(...summary.maxTimesMs);
    const { startOffset, series } = parts[0] as Part;
    const name = {
      startOffset,
      endOffset: (parts.at(-1) as Part).endOffset,
      series,
      startBytes: remote.endBytes,
      endBytes: remote.endBytes + bytes,
      size: index.length + bytes,
      maxTimeMs,
      peakTimeMs: Math.max(maxTimeMs, remote.peakTimeMs),
      lastAppendMs: summary.lastAppendMs,
      metadataVersion: image.version,
      nonce: this.#randomId(),
    };
    const key = archive.keyOf(remoteDirectory(this.#replica), formatRemote(name));
    const pieces = [index, ...parts.map(({ frames }) => frames)];
    this.#unverified = key;
    await archive.store.put(key, pieces, signal);
    const stored = await archive.fetch(key, signal);
    const isIntact = consistsOf(stored, pieces);
    // The garbage collector would let many of these pile up.
    (stored?.buffer as ArrayBuffer | undefined)?.transfer(0);
    if (!isIntact) {
      await this.#deleteUnverified(archive);
      throw new DomainError('BACKUP_STORE_FAILED', `${storeName} accepted ${key}, but does not return it intact`);
    }
    this.#unverified = undefined;
    const { lastEpoch, transactions } = summary;
    return { name, from, lastEpoch, transactions, uncleanEpoch: this.#uncleanEpoch, store: storeName };
  }

  /** An object that remains is ignored, and expires with its offsets. */
  async #deleteUnverified({ store }: Archive): Promise<void> {
    if (this.#unverified !== undefined)
      await store.delete([this.#unverified], this.#options.signal).catch(ignoreDomainError);
  }

  get #uncleanEpoch(): number {
    return this.#replica.uncleanElection?.leaderEpoch ?? 0;
  }

  #randomId(): number {
    return Math.floor(this.#options.random.next() * 2 ** 32);
  }
}

function consistsOf(bytes: Uint8Array | undefined, pieces: readonly Uint8Array[]): boolean {
  let end = 0;
  for (const piece of pieces) {
    if (bytes === undefined || Buffer.compare(piece, bytes.subarray(end, end + piece.length)) !== 0) return false;
    end += piece.length;
  }
  return end === bytes?.length;
}
