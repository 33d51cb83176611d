/**
 * How a restored partition borrows the objects of its source's remote log, and replaces them with copies of its own
 * (services/broker/src/shell/tiering/README.md). Like those in `remote-log.ts`, a change returns undefined if it no longer applies.
 *
 * Invariant: a span keeps its producer ID shift when it is copied, because a copy has the same frames as its original.
 */
import { isTiered, type MetadataImage, noRemoteLog, type RemoteLog } from '@fleetmq/metadata';
import { combineShifts, shiftProducerId } from '../backup/restamp.ts';

export type RemoteSpan = RemoteLog['spans'][number];
export type RemoteSource = NonNullable<RemoteSpan['source']>;
export type BorrowedSpan = RemoteSpan & { readonly startOffset: number; readonly source: RemoteSource };

export interface Loan {
  /** The partition in the backup. */
  readonly source: RemoteSource;
  readonly producerIdShift: bigint;
  /** The store of the borrower's own objects. */
  readonly ownStore: string;
}

/** Offsets whose objects have been written to the partition's own directory. */
export interface Copied {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly series: number;
}

/** Returns the first remote log of a restored partition. What its source had only borrowed stays with the first lender. */
export function borrow(remote: RemoteLog, { source, producerIdShift, ownStore }: Loan): RemoteLog {
  const sourceOf = (lender: RemoteSource | undefined): RemoteSource => {
    if (lender === undefined) return source;
    // A cluster has at most two stores, so whatever is not at its backup.restore-url can only be in its own.
    const store = source.store === '' ? lender.store : lender.store === '' ? source.store : '';
    return { ...lender, restoreId: source.restoreId, store };
  };
  return {
    ...remote,
    lastEpoch: 0,
    uncleanEpoch: 0,
    store: ownStore,
    spans: remote.spans.map((span) => ({
      ...span,
      producerIdShift: combineShifts(span.producerIdShift, producerIdShift),
      source: sourceOf(span.source),
    })),
    transactions: remote.transactions.map((each) => ({
      ...each,
      producerId: shiftProducerId(each.producerId, producerIdShift),
    })),
  };
}

export function borrowedSpans({ startOffset, spans }: RemoteLog = noRemoteLog): BorrowedSpan[] {
  return spans.flatMap(({ source, ...span }, index) =>
    source === undefined ? [] : { ...span, source, startOffset: spans[index - 1]?.endOffset ?? startOffset },
  );
}

/** Returns undefined unless the offset is borrowed. */
export function sourceAt(remote: RemoteLog | undefined, offset: number): RemoteSource | undefined {
  return remote?.spans.find(({ endOffset }) => endOffset > offset)?.source;
}

/** Counts the offsets that each restore has yet to copy, by its ID. */
export function borrowedOffsets(image: Pick<MetadataImage, 'topics' | 'partitions'>): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { topicId } of image.topics().filter(({ config }) => isTiered(config))) {
    const spans = image.partitions(topicId).flatMap(({ remote }) => borrowedSpans(remote));
    for (const { source, startOffset, endOffset } of spans)
      counts.set(source.restoreId, (counts.get(source.restoreId) ?? 0) + endOffset - startOffset);
  }
  return counts;
}

/** Replaces the first borrowed offsets with their copy. Retention may have deleted some of them meanwhile. */
export function withCopy(remote: RemoteLog, { startOffset, endOffset, series }: Copied): RemoteLog | undefined {
  const [first] = borrowedSpans(remote);
  if (first === undefined || first.startOffset < startOffset || first.startOffset >= endOffset) return undefined;
  const { source: _source, startOffset: _startOffset, ...span } = first;
  const earlier = remote.spans.filter((each) => each.endOffset <= first.startOffset);
  if (earlier.at(-1)?.series === series) earlier.pop();
  const later = remote.spans.filter((each) => each.endOffset > endOffset);
  return { ...remote, spans: [...earlier, { ...span, series, endOffset }, ...later] };
}

/**
 * Returns an earlier state of a remote log with the copies that a later one has, so that it does not need the source for
 * them. Borrowed offsets come before all others but their copies, and their records never change.
 */
export function withLaterCopies(remote: RemoteLog, later: RemoteLog | undefined): RemoteLog {
  const end = borrowedSpans(remote).at(-1)?.endOffset ?? 0;
  const start = Math.max(remote.startOffset, later?.startOffset ?? 0);
  if (later === undefined || start >= end || later.endOffset < end) return remote;
  const spans = [
    ...spansBetween(remote, remote.startOffset, start),
    ...spansBetween(later, start, end),
    ...spansBetween(remote, end, remote.endOffset),
  ];
  return { ...remote, spans };
}

function spansBetween({ spans }: RemoteLog, from: number, to: number): RemoteSpan[] {
  return spans
    .filter(({ endOffset }, index) => Math.max(from, spans[index - 1]?.endOffset ?? 0) < Math.min(to, endOffset))
    .map((span) => ({ ...span, endOffset: Math.min(to, span.endOffset) }));
}
