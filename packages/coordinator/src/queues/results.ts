/**
 * Keeps what became of finished jobs, for queues that set `queue.results.ms`. The results of one commit form a block, which
 * is written once and expires as a whole. They are not in the pages, because those are rewritten at every change.
 *
 * A block is a run of varints. Each result has its partition, offset, two times, kind and attempt, then for a duplicate the
 * original's partition and offset, and then its ID and its bytes, each after its length. From metadata.version 20, the
 * kind may have the flag `hasKey`, and the key then follows in the same way.
 */
import { assert, type WireReader } from '@fleetmq/shared';
import { Heap, type HeapItem } from './heap.ts';
import type { JobTable } from './job-table.ts';
import { keptResultBytes, keptShare, resultBlockBytes, resultsBytesMax } from './memory.ts';
import { attachmentKind, attachmentWriter } from './record-codec.ts';
import {
  attemptsOf,
  type Job,
  type JobPosition,
  type QueueLimits,
  type QueueMoment,
  type QueueSettings,
} from './values.ts';

const kinds = ['returned', 'unreported', 'cancelled', 'duplicate'] as const;
const hasKey = 4;

export interface JobResult extends JobPosition {
  readonly addedMs: number;
  readonly finishedMs: number;
  /** An unreported job has completed, but its worker sent no result. */
  readonly kind: (typeof kinds)[number];
  readonly attempt: number;
  /** Empty for a duplicate, and for a job without an ID. */
  readonly id: string;
  /** See `Job.keyText`. */
  readonly keyText?: string;
  /** The job that a duplicate was dropped for. */
  readonly original: JobPosition | undefined;
  /** What the handler returned or, if unreported, the reason as UTF-8. */
  readonly bytes: Uint8Array;
}

export type ResultCursor = Pick<JobResult, 'finishedMs' | 'partition' | 'offset'>;

interface Block extends HeapItem<Block> {
  readonly slot: number;
  readonly firstMs: number;
  readonly results: JobResult[];
  size: number;
}

const blockBytes = 262_144;
/** About what a stored result needs in addition to its bytes. */
const resultBytes = 40;
/** Every queue knows of a cancellation or a duplicate for this long, so that its caller can learn of it. */
export const noticeMs = 60_000;
const noBytes = new Uint8Array(0);
const [encoder, decoder] = [new TextEncoder(), new TextDecoder('utf-8', { ignoreBOM: true })];

export class Results {
  /** How many results a limit has dropped early. */
  evictedCount = 0;
  /** The newest result with each job ID. */
  readonly byId: Map<string, JobResult> = new Map();
  readonly #table: JobTable;
  readonly #limits: QueueLimits;
  /** By partition, and then by offset. */
  readonly #byPosition: Map<number, JobResult>[] = [];
  readonly #blocks = new Heap<Block>((left, right) => left.firstMs < right.firstMs);
  #newest: Block | undefined;
  #count = 0;
  #size = 0;

  constructor(table: JobTable, limits: QueueLimits) {
    this.#table = table;
    this.#limits = limits;
    const stored = Array.from(table.take(attachmentKind.results), ({ slot, reader }) => ({
      slot,
      results: decode(reader),
    }));
    this.#load(stored);
  }

  /** The estimated memory of the results. */
  get bytes(): number {
    return this.#size + keptResultBytes * this.#count + resultBlockBytes * this.#blocks.size;
  }

  get({ partition, offset }: JobPosition, { wallMs, settings }: QueueMoment): JobResult | undefined {
    const result = this.#byPosition[partition]?.get(offset);
    if (result?.original !== undefined) return result;
    const keptMs = Math.max(settings.keepResultsMs, result?.kind === 'cancelled' ? noticeMs : 0);
    return result !== undefined && wallMs < result.finishedMs + keptMs ? result : undefined;
  }

  /** Returns the kept results of completed jobs, newest first, from `start` on. */
  completed({ wallMs, settings }: QueueMoment, start?: ResultCursor): JobResult[] {
    const results: JobResult[] = [];
    for (const byOffset of this.#byPosition) {
      for (const result of byOffset?.values() ?? []) {
        const isCompleted = result.kind === 'returned' || result.kind === 'unreported';
        const isWanted = start === undefined || newestFirst(result, start) >= 0;
        if (isCompleted && isWanted && wallMs < result.finishedMs + settings.keepResultsMs) results.push(result);
      }
    }
    return results.sort(newestFirst);
  }

  /** Adds the result of a job, if its queue keeps results or its caller needs a notice. */
  keep(
    job: Job,
    kind: JobResult['kind'],
    { wallMs, settings, hasJobOptions }: QueueMoment,
    bytes: Uint8Array = noBytes,
    original?: JobPosition,
  ): void {
    const isNotice = kind === 'cancelled' || (kind === 'duplicate' && hasJobOptions);
    if (settings.keepResultsMs === 0 && !isNotice) return;
    const id = original === undefined ? job.id : '';
    const { partition, offset, addedMs } = job;
    this.add({
      partition,
      offset,
      addedMs,
      finishedMs: wallMs,
      kind,
      attempt: attemptsOf(job),
      original,
      id,
      bytes,
      ...(job.keyText && { keyText: job.keyText }),
    });
  }

  add(result: JobResult): void {
    let block = this.#newest;
    if (block?.heap === undefined || block.size >= blockBytes || !this.#table.isPending(block.slot)) {
      block = this.#newest = this.#open(this.#table.newSlot(), result.finishedMs);
      this.#store(block);
    }
    this.#insert(block, result);
  }

  nextExpiryMs({ keepResultsMs }: QueueSettings): number {
    const block = this.#blocks.first;
    if (block === undefined) return Number.POSITIVE_INFINITY;
    return (block.results.at(-1)?.finishedMs ?? 0) + Math.max(keepResultsMs, noticeMs);
  }

  /** Drops the blocks that have expired or exceed the limits. */
  advance(moment: QueueMoment): void {
    const { wallMs, settings } = moment;
    for (let block = this.#blocks.first; block !== undefined; block = this.#blocks.first) {
      const ageMs = wallMs - (block.results.at(-1)?.finishedMs ?? 0);
      const isWithinLimits = this.#isWithinLimits(moment);
      if (isWithinLimits && ageMs < Math.max(settings.keepResultsMs, noticeMs)) return;
      if (ageMs < settings.keepResultsMs) this.evictedCount += block.results.length;
      this.#remove(block);
      // A duplicate is renewed while its original is known.
      for (const result of isWithinLimits && settings.keepResultsMs > 0 ? block.results : []) {
        const { original } = result;
        if (original && (this.#table.isUnfinished(original) || this.get(original, moment)))
          this.add({ ...result, finishedMs: wallMs });
      }
      this.#table.detach(block.slot);
    }
  }

  #isWithinLimits({ hasJobUpdates }: QueueMoment): boolean {
    if (hasJobUpdates) return this.bytes <= resultsBytesMax(this.#limits);
    const { resultsMax, textMax } = this.#limits;
    const share = keptShare(this.#limits);
    return this.#count <= share * resultsMax && this.#size <= (share * textMax) / 2;
  }

  /** Call this when a cursor has moved back, because other jobs will get those offsets. */
  dropUnread(): void {
    const blocks: Block[] = [];
    for (let block = this.#blocks.first; block !== undefined; block = this.#blocks.first) {
      this.#remove(block);
      blocks.push(block);
    }
    this.#load(blocks);
  }

  /** A failover can keep a result without the end of its job, which may then end differently. */
  #load(stored: readonly Pick<Block, 'slot' | 'results'>[]): void {
    for (const { slot, results } of stored) {
      const block = this.#open(slot, results[0]?.finishedMs ?? 0);
      for (const result of results) {
        if (!this.#table.isUnfinished(result) && result.offset < this.#table.cursor(result.partition))
          this.#insert(block, result);
        else this.#store(block);
      }
    }
  }

  #open(slot: number, firstMs: number): Block {
    const block: Block = { slot, firstMs, results: [], size: 0, heap: undefined, heapIndex: 0 };
    this.#blocks.push(block);
    return block;
  }

  #store(block: Block): void {
    this.#table.attach(block.slot, () => encode(block));
  }

  #insert(block: Block, result: JobResult): void {
    const { partition, offset, finishedMs, id, bytes, keyText = '' } = result;
    const byOffset = this.#byPosition[partition] ?? new Map<number, JobResult>();
    this.#byPosition[partition] = byOffset;
    byOffset.set(offset, result);
    if (id !== '' && (this.byId.get(id)?.finishedMs ?? 0) <= finishedMs) this.byId.set(id, result);
    block.results.push(result);
    const size = id.length + bytes.length + keyText.length + resultBytes;
    block.size += size;
    this.#size += size;
    this.#count++;
  }

  #remove(block: Block): void {
    this.#blocks.remove(block);
    this.#count -= block.results.length;
    this.#size -= block.size;
    assert(this.#blocks.size > 0 || (this.#count === 0 && this.#size === 0), 'results are counted without a block');
    for (const result of block.results) {
      const byOffset = this.#byPosition[result.partition];
      if (byOffset?.get(result.offset) === result) byOffset.delete(result.offset);
      if (this.byId.get(result.id) === result) this.byId.delete(result.id);
    }
  }
}

function newestFirst(left: ResultCursor, right: ResultCursor): number {
  return right.finishedMs - left.finishedMs || right.partition - left.partition || right.offset - left.offset;
}

function encode({ results, size }: Block): Uint8Array {
  const writer = attachmentWriter(attachmentKind.results, size + resultBytes);
  for (const { partition, offset, addedMs, finishedMs, kind, attempt, original, id, bytes, keyText } of results) {
    writer
      .varint(partition)
      .varint(offset)
      .varint(addedMs)
      .varint(finishedMs)
      .varint(kinds.indexOf(kind) | (keyText ? hasKey : 0))
      .varint(attempt);
    if (original !== undefined) writer.varint(original.partition).varint(original.offset);
    const idBytes = id === '' ? undefined : encoder.encode(id);
    writer.varint(idBytes?.length ?? 0);
    if (idBytes !== undefined) writer.raw(idBytes);
    writer.varint(bytes.length).raw(bytes);
    const keyBytes = keyText && encoder.encode(keyText);
    if (keyBytes) writer.varint(keyBytes.length).raw(keyBytes);
  }
  return writer.finish();
}

function decode(reader: WireReader): JobResult[] {
  const results: JobResult[] = [];
  while (!reader.done) {
    const [partition, offset, addedMs, finishedMs] = [
      reader.varint(),
      reader.varint(),
      reader.varint(),
      reader.varint(),
    ];
    const [word, attempt] = [reader.varint(), reader.varint()];
    const kind = kinds[word & ~hasKey] as JobResult['kind'];
    const original = kind === 'duplicate' ? { partition: reader.varint(), offset: reader.varint() } : undefined;
    results.push({
      partition,
      offset,
      addedMs,
      finishedMs,
      kind,
      attempt,
      original,
      id: decoder.decode(reader.view()),
      bytes: reader.view(),
      ...((word & hasKey) !== 0 && { keyText: decoder.decode(reader.view()) }),
    });
  }
  return results;
}
