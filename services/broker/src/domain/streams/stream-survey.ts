/**
 * Learns from a partition's records and markers, in their order, which queues have streamed to it, and which runs are strays. A stray
 * has chunks that an erasure may have missed: they do not name their owner, or their worker wrote them after the run was erased.
 *
 * At a limit, it keeps less detail and reports more than there may be, except that it forgets the oldest erased runs.
 */
import type { Erasure, RecordView } from '@fleetmq/record';
import { parseStreamKey, type StreamedJob, streamPrefixOf, toLatin1 } from '@fleetmq/shared';
import { ownerKeyOf } from './chunk-selection.ts';

interface Stray {
  readonly queue: string;
  /** The prefix of its keys. */
  readonly prefix: string;
  readonly addedAtMs: number;
  readonly firstOffset: number;
  readonly lastOffset: number;
}

const entriesMax = 4_096;

export class StreamSurvey {
  /** The offset of the next record. */
  readTo = 0;
  /** Whether the first record is a chunk. Undefined until there is one. */
  beginsWithChunk: boolean | undefined;
  /** Whether it may report a stray whose chunks have all been erased. */
  isImprecise = false;
  readonly #queues = new Set<string>();
  /** By the run's key. */
  readonly #strays = new Map<string, Stray>();
  /** Stands for the strays beyond the limit, whatever their queue is. No marker removes it. */
  #overflow: Stray | undefined;
  readonly #erasedRuns = new Set<string>();

  addRecord(record: Pick<RecordView, 'key' | 'value' | 'headers' | 'offset'>): void {
    const key = toLatin1(record.key ?? new Uint8Array(0));
    const job = this.#note(key);
    if (job === undefined || record.value === undefined) return;
    if (ownerKeyOf(record) !== undefined && !this.#erasedRuns.has(key)) return;
    const { offset } = record;
    const { queue, addedAtMs } = job;
    const firstOffset = this.#strays.get(key)?.firstOffset ?? offset;
    const stray = { queue, prefix: streamPrefixOf(job), addedAtMs, firstOffset, lastOffset: offset };
    if (this.#strays.has(key) || this.#strays.size < entriesMax) this.#strays.set(key, stray);
    else this.#overflow = { ...stray, addedAtMs: Math.min(addedAtMs, this.#overflow?.addedAtMs ?? addedAtMs) };
  }

  addMarker({ key: bytes, fromOffset, toOffset }: Erasure): void {
    const key = toLatin1(bytes);
    if (this.#note(key) === undefined) return;
    const stray = this.#strays.get(key);
    if (stray !== undefined && fromOffset <= stray.firstOffset) {
      if (toOffset > stray.lastOffset) this.#strays.delete(key);
      else this.#strays.set(key, { ...stray, firstOffset: Math.max(stray.firstOffset, toOffset) });
    }
    this.isImprecise ||= this.#overflow !== undefined || fromOffset > (stray?.firstOffset ?? fromOffset);
    if (fromOffset > 0) return;
    this.#erasedRuns.add(key);
    if (this.#erasedRuns.size > entriesMax) this.#erasedRuns.delete(this.#erasedRuns.values().next().value as string);
  }

  /** An empty name stands for any queue. */
  hasOutputOf(queue: string): boolean {
    return this.#queues.has(queue) || this.#queues.size > (queue === '' ? 0 : entriesMax);
  }

  /** Returns the key prefix of a stray job that was added by that time, and that still has chunks. */
  findStray(queue: string, addedByMs: number, startOffset: number): string | undefined {
    for (const [key, { lastOffset }] of this.#strays) if (lastOffset < startOffset) this.#strays.delete(key);
    const strays = [...this.#strays.values()].filter((stray) => queue === '' || stray.queue === queue);
    if (this.#overflow !== undefined && this.hasOutputOf(queue)) strays.push(this.#overflow);
    return strays.find(({ addedAtMs, lastOffset }) => addedAtMs <= addedByMs && lastOffset >= startOffset)?.prefix;
  }

  #note(key: string): StreamedJob | undefined {
    const job = parseStreamKey(key);
    this.beginsWithChunk ??= job !== undefined;
    if (job !== undefined && this.#queues.size <= entriesMax) this.#queues.add(job.queue);
    return job;
  }
}
