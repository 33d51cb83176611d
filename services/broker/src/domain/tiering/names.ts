/** The names of a remote log's objects, which are part of the stored format (services/broker/src/shell/tiering/README.md). */
import type { PartitionRef } from '../backup/position.ts';

export interface RemoteName {
  readonly endOffset: number;
  readonly startOffset: number;
  readonly series: number;
  /** The bytes of the frames that were offloaded before this object. */
  readonly startBytes: number;
  readonly endBytes: number;
  /** The size of the object, with its index. */
  readonly size: number;
  /** The highest timestamp in this object. */
  readonly maxTimeMs: number;
  /** The highest timestamp in this object and all earlier ones. */
  readonly peakTimeMs: number;
  readonly lastAppendMs: number;
  /** A metadata version in which the topic existed. */
  readonly metadataVersion: number;
  /** A random number, so that no retry overwrites an object that has been verified. */
  readonly nonce: number;
}

const fields = [
  'endOffset',
  'startOffset',
  'series',
  'startBytes',
  'endBytes',
  'size',
  'maxTimeMs',
  'peakTimeMs',
  'lastAppendMs',
  'metadataVersion',
  'nonce',
] as const satisfies readonly (keyof RemoteName)[];

const sortable = (offset: number): string => String(offset).padStart(16, '0');

export function formatRemote(name: RemoteName): string {
  return fields.map((field) => (field === 'endOffset' ? sortable(name[field]) : name[field])).join('-');
}

/** Returns undefined for any other name. */
export function parseRemote(name: string): RemoteName | undefined {
  if (!/^\d{16}(-\d+){10}$/.test(name)) return undefined;
  return Object.fromEntries(name.split('-').map((digits, index) => [fields[index], Number(digits)]));
}

/** Returns a string that sorts after the names of all objects that end at or before the offset. */
export function pastOffset(offset: number): string {
  return `${sortable(offset)}z`;
}

export function remoteDirectory({ topicId, partition }: PartitionRef): `remote/${string}` {
  return `remote/${topicId}-${partition}`;
}

/** Parses an entry of the `remote` directory. */
export function parseRemoteDirectory(name: string): PartitionRef | undefined {
  const [, topicId, partition] = /^([0-9a-f]{32})-(\d+)\/$/.exec(name) ?? [];
  return topicId === undefined ? undefined : { topicId, partition: Number(partition) };
}
