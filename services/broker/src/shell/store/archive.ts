/**
 * Reads, writes and lists the objects of one cluster in the store. services/broker/src/shell/backup/README.md describes these objects.
 */

import type { DescMessage, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import {
  type ArchiveIndex,
  ArchiveIndexSchema,
  type ArchiveMetadata,
  ArchiveMetadataSchema,
  type ArchivePart,
  ArchivePartSchema,
  ArchivePointSchema,
} from '@fleetmq/gen/broker/archive';
import type { Checksum } from '@fleetmq/shared';
import { type Claim, claimsDirectory, parseClaims } from '../../domain/backup/claims.ts';
import { History } from '../../domain/backup/history.ts';
import type { DiskEdition } from '../../domain/backup/holds.ts';
import { formatPoint, formatStamp, type PointName, parsePoint } from '../../domain/backup/names.ts';
import { keyOf, type Position } from '../../domain/backup/position.ts';
import type { RemoteSource } from '../../domain/tiering/borrowing.ts';
import { envelopeLength, openEnvelope, sealEnvelope } from '../../wire/backup/envelope.ts';
import { fromPlain, type Plain, toPlain } from '../../wire/backup/numbers.ts';
import { positionFromProto } from '../../wire/backup/positions.ts';
import { type ByteRange, forReads, type ListOptions, type ObjectStore, type StoredObject } from './object-store.ts';

export type Directory =
  'points' | 'metadata' | 'chunks' | 'tails' | 'restores' | 'heartbeats' | 'remote' | `remote/${string}`;

export interface Point extends PointName {
  readonly coordinatorId: number;
  readonly metadataVersion: number;
  /** Whether all brokers in service noted the point's edition on their disks before the point was written. */
  readonly isEditionNoted: boolean;
  readonly diskEditions: readonly DiskEdition[];
  /** The position of each partition, by `keyOf`. */
  readonly positions: ReadonlyMap<string, Position>;
}

/** A part holds consecutive frames of one partition. Chunks and tails consist of parts. */
export type Part = Omit<Plain<ArchivePart>, 'length'> & { readonly frames: Uint8Array };

/** Describes a part, with the byte position of its frames in the chunk or tail. */
export type IndexEntry = Plain<ArchivePart> & { readonly position: number };

/** The first read of an index requests this many bytes, which is enough for a tail with several hundred partitions. */
const indexGuessBytes = 64 * 1024;
const keysPerPage = 1_000;

export class Archive {
  readonly store: ObjectStore;
  readonly clusterId: string;
  readonly checksum: Checksum;
  /** The broker's other store, if it has both `backup.url` and `backup.restore-url`. */
  readonly #otherStore: ObjectStore | undefined;

  constructor(store: ObjectStore, clusterId: string, checksum: Checksum, otherStore?: ObjectStore) {
    this.store = store;
    this.clusterId = clusterId;
    this.checksum = checksum;
    this.#otherStore = otherStore;
  }

  /** Returns the archive of another cluster in the same store. */
  of(clusterId: string): Archive {
    return new Archive(this.store, clusterId, this.checksum, this.#otherStore);
  }

  /**
   * Returns the archive from which a restored topic borrows a span of its remote log, or undefined if that archive is
   * in a store that this broker is not configured with.
   */
  lender({ clusterId, store }: RemoteSource): Archive | undefined {
    if (store === '') return this.of(clusterId);
    return this.#otherStore && new Archive(this.#otherStore, clusterId, this.checksum, this.store);
  }

  /**
   * Returns the same archive for a caller that may read a lot, such as a restore. Its requests use the `reads` budget,
   * so they cannot delay uploads.
   */
  forReads(): Archive {
    return new Archive(
      forReads(this.store),
      this.clusterId,
      this.checksum,
      this.#otherStore && forReads(this.#otherStore),
    );
  }

  keyOf(directory: Directory, name: string): string {
    return `${this.clusterId}/${directory}/${name}`;
  }

  /** The key of the object in which the coordinator announces its term. Other brokers read it to check their store. */
  get termKey(): string {
    return `${this.clusterId}/term`;
  }

  /**
   * Returns whether this is the store that the term's coordinator writes to. A deposed coordinator may have overwritten
   * the announcement, so it is also enough if the newest point belongs to the term.
   */
  async showsTerm(term: number, signal: AbortSignal): Promise<boolean> {
    if (new TextDecoder().decode(await this.store.get(this.termKey, signal)) === String(term)) return true;
    const [newest] = await this.list('points', parsePoint, signal, { prefix: '9', limit: 1 });
    return newest?.term === term;
  }

  /**
   * Lists the objects whose names `parse` accepts. `prefix` and `after` refer to names within the directory, not to
   * keys.
   */
  async list<Name extends object>(
    directory: Directory,
    parse: (name: string) => Name | undefined,
    signal: AbortSignal,
    { prefix = '', after, limit }: ListOptions & { readonly prefix?: string } = {},
  ): Promise<(Name & { readonly object: StoredObject })[]> {
    const base = this.keyOf(directory, '');
    const found: (Name & { readonly object: StoredObject })[] = [];
    for await (const page of this.#pages(base + prefix, after && base + after, limit, signal)) {
      for (const object of page) {
        const name = parse(object.key.slice(base.length));
        if (name !== undefined && found.push({ ...name, object }) === limit) return found;
      }
    }
    return found;
  }

  /**
   * Yields the names of all objects in a directory, in pages and in any order. The caller may delete them during the
   * scan.
   */
  async *scan(directory: Directory, signal: AbortSignal): AsyncGenerator<string[]> {
    const base = this.keyOf(directory, '');
    if (this.store.scan !== undefined) {
      for await (const keys of this.store.scan(base, signal)) yield keys.map((key) => key.slice(base.length));
      return;
    }
    for await (const page of this.#pages(base, undefined, keysPerPage, signal))
      yield page.map(({ key }) => key.slice(base.length));
  }

  /** Yields the pages of a listing. If `firstLimit` is undefined, the whole listing is returned as a single page. */
  async *#pages(
    prefix: string,
    start: string | undefined,
    firstLimit: number | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<StoredObject[]> {
    for (let after = start, limit = firstLimit; ; limit = keysPerPage) {
      const page = await this.store.list(prefix, signal, {
        ...(after && { after }),
        ...(limit !== undefined && { limit }),
      });
      yield page;
      if (!limit || page.length < limit) return;
      after = page.at(-1)?.key;
    }
  }

  /**
   * Reads an object that should exist. If it is not found, it is requested once more, because a replica or a cache of
   * the store can briefly lack it.
   */
  async fetch(key: string, signal: AbortSignal, range?: ByteRange): Promise<Uint8Array | undefined> {
    return (await this.store.get(key, signal, range)) ?? this.store.get(key, signal, range);
  }

  /** Returns the claims on the history with this `backup.name`, newest first. */
  async claims(name: string, signal: AbortSignal, options?: ListOptions): Promise<Claim[]> {
    const directory = claimsDirectory(name);
    const objects = await this.store.list(`${directory}9`, signal, options);
    return parseClaims(objects.map(({ key }) => key.slice(directory.length)));
  }

  async history(signal: AbortSignal): Promise<History> {
    return new History(await this.list('points', parsePoint, signal));
  }

  /** Reads and decodes an object. It rejects with BACKUP_CORRUPT if the object is missing or corrupt. */
  async read<Schema extends DescMessage>(
    schema: Schema,
    key: string,
    signal: AbortSignal,
  ): Promise<MessageShape<Schema>> {
    return openEnvelope(schema, key, await this.fetch(key, signal), this.checksum);
  }

  write<Schema extends DescMessage>(
    schema: Schema,
    key: string,
    message: MessageInitShape<Schema>,
    signal: AbortSignal,
  ): Promise<void> {
    return this.store.put(key, [sealEnvelope(schema, message, this.checksum)], signal);
  }

  async readPoint(name: PointName, signal: AbortSignal): Promise<Point> {
    const point = await this.read(ArchivePointSchema, this.keyOf('points', formatPoint(name)), signal);
    const positions = new Map(point.positions.map((position) => [keyOf(position), positionFromProto(position)]));
    const { coordinatorId, editionNoted: isEditionNoted } = point;
    const metadataVersion = Number(point.metadataVersion);
    const diskEditions = point.witnesses.map(toPlain);
    return { ...name, coordinatorId, isEditionNoted, diskEditions, metadataVersion, positions };
  }

  metadataKey({ term, edition }: Pick<PointName, 'term' | 'edition'>): string {
    return this.keyOf('metadata', formatStamp({ term, round: edition }));
  }

  readMetadata(point: PointName, signal: AbortSignal): Promise<ArchiveMetadata> {
    return this.read(ArchiveMetadataSchema, this.metadataKey(point), signal);
  }

  /** Writes a chunk or a tail. `keyFor` receives the object's size, which is part of a chunk's name. */
  writeParts(
    keyFor: (size: number) => string,
    parts: readonly Part[],
    signal: AbortSignal,
    fingerprint?: number,
  ): Promise<void> {
    const pieces = [
      sealEnvelope(
        ArchiveIndexSchema,
        { parts: parts.map(partMessage), ...(fingerprint !== undefined && { fingerprint }) },
        this.checksum,
      ),
      ...parts.map(({ frames }) => frames),
    ];
    return this.store.put(keyFor(pieces.reduce((sum, { length }) => sum + length, 0)), pieces, signal);
  }

  /** Reads only the index of a chunk or a tail. It rejects with BACKUP_CORRUPT if the index is missing or corrupt. */
  async readIndex(key: string, signal: AbortSignal): Promise<IndexEntry[]> {
    return this.indexOf(key, await this.#fetchIndex(key, signal));
  }

  /** Returns a chunk's `ArchiveIndex.fingerprint`, and rejects like `readIndex`. */
  async readFingerprint(key: string, signal: AbortSignal): Promise<number | undefined> {
    return openEnvelope(ArchiveIndexSchema, key, await this.#fetchIndex(key, signal), this.checksum).fingerprint;
  }

  async #fetchIndex(key: string, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const first = await this.fetch(key, signal, { start: 0, length: indexGuessBytes });
    const length = first?.length === indexGuessBytes ? envelopeLength(first) : 0;
    return length > indexGuessBytes ? await this.fetch(key, signal, { start: 0, length }) : first;
  }

  /**
   * Decodes the index at the start of a chunk or a tail. It throws BACKUP_CORRUPT if the index is missing or corrupt.
   */
  indexOf(key: string, bytes: Uint8Array | undefined): IndexEntry[] {
    return entriesOf(openEnvelope(ArchiveIndexSchema, key, bytes, this.checksum), bytes as Uint8Array);
  }
}

export function partMessage(part: Part): ArchivePart {
  return fromPlain(ArchivePartSchema, { ...part, length: part.frames.length });
}

/**
 * Returns each part of an index with its byte position. `bytes` must start with the encoded index, which the parts
 * follow.
 */
export function entriesOf({ parts }: ArchiveIndex, bytes: Uint8Array): IndexEntry[] {
  let end = envelopeLength(bytes);
  return parts.map((part) => {
    end += part.length;
    return { ...toPlain(part), position: end - part.length };
  });
}
