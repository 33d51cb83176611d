/**
 * Formats and parses the names of a backup's objects, which are part of the stored format (services/broker/src/shell/backup/README.md). A
 * name holds enough information that restores and expiry can choose objects from a listing, without reading them. Each
 * parser returns undefined for a name of any other form.
 */

/**
 * The term and the round in which an object was written. Each term has one coordinator, which continues the round
 * numbers from the newest point.
 */
export interface Stamp {
  readonly term: number;
  readonly round: number;
}

export interface PointName extends Stamp {
  /**
   * The term and the round of the point from which this point's term began. Both are 0 if the store had no point then.
   */
  readonly parentTerm: number;
  readonly parentRound: number;
  /**
   * The number of the round that wrote the point's metadata object. Points share an edition while that metadata is
   * unchanged.
   */
  readonly edition: number;
  readonly timeMs: number;
  /** Whether everything that was committed before `timeMs` is in the store. */
  readonly isComplete: boolean;
}

export interface ChunkName extends Stamp {
  readonly topicId: string;
  readonly partition: number;
  readonly series: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** The object's size in bytes when it was written. A listing that shows a smaller size reveals a truncated object. */
  readonly size: number;
  /**
   * Only a copy from which records have been removed (rewrite.ts) has this in its name. It is the `ArchiveIndex.fingerprint` of
   * the log that the copy was compared with.
   */
  readonly fingerprint?: number;
}

const counterMax = 999_999_999_999;
const counter = (value: number): string => String(value).padStart(12, '0');
const offset = (value: number): string => String(value).padStart(16, '0');

/**
 * Returns a point's name. The term and the round are subtracted from 999999999999, so the newest point sorts first and
 * a listing of one name finds it.
 */
export function formatPoint(point: PointName): string {
  const { term, round, parentTerm, parentRound, edition, timeMs, isComplete } = point;
  const order = `${counter(counterMax - term)}-${counter(counterMax - round)}`;
  return `${order}-${parentTerm}-${parentRound}-${edition}-${timeMs}.${isComplete ? 'complete' : 'partial'}`;
}

export function parsePoint(name: string): PointName | undefined {
  const match = /^(\d{12})-(\d{12})-(\d+)-(\d+)-(\d+)-(\d+)\.(complete|partial)$/.exec(name);
  if (match === null) return undefined;
  const [, term = 0, round = 0, parentTerm = 0, parentRound = 0, edition = 0, timeMs = 0] = match.map(Number);
  const isComplete = match[7] === 'complete';
  return { term: counterMax - term, round: counterMax - round, parentTerm, parentRound, edition, timeMs, isComplete };
}

export function isCopy({ fingerprint }: ChunkName): boolean {
  return fingerprint !== undefined;
}

export function formatChunk(chunk: ChunkName): string {
  const { topicId, partition, series, startOffset, endOffset, round, term, size } = chunk;
  const suffix = isCopy(chunk) ? `-${chunk.fingerprint}-r` : '';
  return `${topicId}-${partition}-${series}-${offset(startOffset)}-${offset(endOffset)}-${round}-${term}-${size}${suffix}`;
}

/** Returns the options for listing those chunks of one series that start at or after the offset. */
export function chunksFrom(
  { topicId, partition, series }: Pick<ChunkName, 'topicId' | 'partition' | 'series'>,
  startOffset: number,
): { readonly prefix: string; readonly after: string } {
  const prefix = `${topicId}-${partition}-${series}-`;
  return { prefix, after: prefix + offset(startOffset) };
}

export function parseChunk(name: string): ChunkName | undefined {
  const match = /^([0-9a-f]{32})-(\d+)-(\d+)-(\d{16})-(\d{16})-(\d+)-(\d+)-(\d+)(?:-(\d+)-r)?$/.exec(name);
  if (match === null) return undefined;
  const [, , partition = 0, series = 0, startOffset = 0, endOffset = 0, round = 0, term = 0, size = 0] =
    match.map(Number);
  const chunk = { topicId: match[1] as string, partition, series, startOffset, endOffset, round, term, size };
  return match[9] === undefined ? chunk : { ...chunk, fingerprint: Number(match[9]) };
}

/** Returns the name of a metadata object, or with a `suffix` the name of a tail. These names sort by round. */
export function formatStamp({ round, term }: Stamp, ...suffix: readonly number[]): string {
  return [counter(round), term, ...suffix].join('-');
}

export function parseStamp(name: string): Stamp | undefined {
  const match = /^(\d{12})-(\d+)(-\d+)*$/.exec(name);
  return match === null ? undefined : { round: Number(match[1]), term: Number(match[2]) };
}

/** Returns a string that sorts just before the names of this round's tails, so that a listing can start there. */
export function beforeRound(round: number): string {
  return counter(round);
}

/** The minimum time for which a restore's plan is kept. A day gives an administrator time to confirm it. */
export const planMinMs = 86_400_000;

/** Returns when a restore was planned, which is the first part of its ID. Returns undefined for an invalid ID. */
export function timeOfRestore(restoreId: string): number | undefined {
  const match = /^(\d{1,15})-[0-9a-f]{8}$/.exec(restoreId);
  return match === null ? undefined : Number(match[1]);
}
