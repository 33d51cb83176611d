/**
 * Runs a compiled query over batches. Aborted transactions need no handling here, because brokers send them as gaps.
 *
 * Invariant: a scan reads at least one record if there is one, and the position that it returns separates exactly the
 * records that it has accounted for from the rest.
 */
import { crc32 } from 'node:zlib';
import { FrameCursor, nextValidFrame, type OpenBatch, openBatch, RecordCursor, readOffsets } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { DomainError, isDomainError } from '@fleetmq/shared';
import {
  type Accumulator,
  type Aggregate,
  checkedLength,
  emptyAccumulator,
  type Group,
  limitExceeded,
  precedenceOf,
} from '../aggregates.ts';
import type { Chunk, ChunkResult, Match, ScanJob, ScanResult } from '../jobs.ts';
import { queryLimits } from '../limits.ts';
import { addCandidates, countedMark } from '../mixed-types.ts';
import { accumulate } from './accumulate.ts';
import { type Expression, reasonOf } from './expression.ts';
import { toJson, toScalar } from './json.ts';
import type { CompiledQuery } from './query.ts';
import { type RecordPosition, RecordVariables } from './record-variables.ts';

/** The approximate memory of a Match apart from its content. */
const matchOverheadBytes = 200;

export function scan(query: CompiledQuery, job: ScanJob, isOver: () => boolean): ScanResult {
  return new Scan(query, job, isOver).run();
}

class Scan {
  readonly #query: CompiledQuery;
  readonly #job: ScanJob;
  readonly #isOver: () => boolean;
  readonly #groups = new Map<string, Group>();
  readonly #totals = { scannedRecords: 0, skippedRecords: 0, failedRecords: 0, firstFailure: '' };
  readonly #aggregateFailures = new Map<number, { index: number; records: number; first: string }>();
  #matchCount = 0;
  #matchBytes = 0;
  #hasStopped = false;
  /** The first error of the current record. */
  #error: unknown;

  constructor(query: CompiledQuery, job: ScanJob, isOver: () => boolean) {
    this.#query = query;
    this.#job = job;
    this.#isOver = isOver;
  }

  run(): ScanResult {
    const chunks: ChunkResult[] = [];
    for (const chunk of this.#job.chunks) if (!this.#hasStopped) chunks.push(this.#scanChunk(chunk));
    const groups = [...this.#groups.values()];
    for (const group of groups) checkedLength(group);
    return { ...this.#totals, chunks, groups, aggregateFailures: [...this.#aggregateFailures.values()] };
  }

  #scanChunk(chunk: Chunk): ChunkResult {
    const { isBackward } = this.#job;
    const matches: Match[] = [];
    let last: RecordVariables | undefined;
    for (const batch of batchesOf(chunk, isBackward)) {
      const record = new RecordVariables(chunk, batch);
      for (const position of positionsOf(batch, chunk, isBackward)) {
        last = record;
        record.moveTo(position);
        if (this.#isInTimeRange(record)) this.#scanRecord(record, matches);
        if (this.#mustStop()) {
          this.#hasStopped = true;
          const boundary = isBackward ? position.offset : position.offset + 1;
          return { matches, position: boundary, lastTimestampMs: record.view.timestampMs };
        }
      }
    }
    return { matches, position: isBackward ? chunk.low : chunk.high, lastTimestampMs: last?.view.timestampMs };
  }

  #isInTimeRange(record: RecordVariables): boolean {
    const { fromMs, untilMs } = this.#job.times;
    if (fromMs === undefined && untilMs === undefined) return true;
    const { timestampMs } = record.view;
    return (fromMs === undefined || timestampMs >= fromMs) && (untilMs === undefined || timestampMs < untilMs);
  }

  #mustStop(): boolean {
    const { matchesMax, skipsExcess, matchBytesMax } = this.#job;
    return (
      (this.#matchCount >= matchesMax && !skipsExcess) ||
      this.#matchBytes >= matchBytesMax ||
      this.#groups.size > queryLimits.groups ||
      this.#isOver()
    );
  }

  #scanRecord(record: RecordVariables, matches: Match[]): void {
    const { filter, plan } = this.#query;
    const totals = this.#totals;
    totals.scannedRecords++;
    const verdict = filter === undefined || this.#evaluate(filter, record);
    if (verdict === true) {
      if (plan.isAggregate) this.#aggregate(record);
      else if (this.#matchCount < this.#job.matchesMax) matches.push(this.#matchOf(record));
      else totals.skippedRecords++;
    } else if (verdict !== false) {
      this.#error ??= { message: 'the filter is neither true nor false' };
    }
    if (this.#error === undefined) return;
    if (totals.failedRecords++ === 0) totals.firstFailure = describeFailure(record, this.#error);
    this.#error = undefined;
  }

  #evaluate(expression: Expression, record: RecordVariables): unknown {
    try {
      return expression(record);
    } catch (error) {
      this.#error ??= error;
      return null;
    }
  }

  /** The conversion fails for a timestamp that is out of range, or for nesting that overflows the stack. */
  #cellOf(value: unknown): string {
    try {
      return toJson(value);
    } catch (error) {
      this.#error ??= error;
      return 'null';
    }
  }

  #matchOf(record: RecordVariables): Match {
    const { offset, timestampMs, bytes: encoded } = record.view;
    let content: Match['content'] = encoded;
    let length = encoded.length;
    if (this.#query.values.length > 0) {
      length = 0;
      content = this.#query.values.map((expression) => {
        const cell = this.#cellOf(this.#evaluate(expression, record));
        length += Buffer.byteLength(cell);
        if (length <= queryLimits.rowBytes) return cell;
        throw limitExceeded(`the row for ${nameOf(record)} is larger than ${queryLimits.rowBytes} bytes: select less`);
      });
    } else {
      content = record.view.standaloneBytes;
    }
    const bytes = length + matchOverheadBytes;
    this.#matchCount++;
    this.#matchBytes += bytes;
    return { offset, timestampMs, content, bytes };
  }

  #aggregate(record: RecordVariables): void {
    const { operands, plan } = this.#query;
    const group = this.#groupOf(record);
    group.records++;
    let types = '';
    for (let index = 0; index < operands.length; index++) {
      const { name } = plan.functions[index] as Aggregate;
      try {
        const value = (operands[index] as Expression)(record);
        if (value === null) continue;
        accumulate(group.accumulators[index] as Accumulator, name, value);
        const scalar = name === 'min' || name === 'max' ? toScalar(value) : undefined;
        if (typeof scalar === 'string' || typeof scalar === 'boolean') {
          types = types.padEnd(index, '0') + precedenceOf(scalar);
        }
      } catch (error) {
        this.#error ??= error;
        const known = this.#aggregateFailures.get(index);
        if (known !== undefined) known.records++;
        else this.#aggregateFailures.set(index, { index, records: 1, first: describeFailure(record, error) });
      }
    }
    if (types === '') return;
    addCandidates(group, this.#error === undefined ? types : types + countedMark, {
      records: 1,
      first: nameOf(record),
    });
  }

  #groupOf(record: RecordVariables): Group {
    const { windowMs } = this.#job.query;
    const windowStartMs = windowMs === 0 ? 0 : Math.floor(record.view.timestampMs / windowMs) * windowMs;
    const values = this.#query.values.map((expression) => this.#evaluate(expression, record));
    const cells = values.map((value) => this.#cellOf(value));
    // Formatting the window's start for every record would take longer than the rest of the work.
    const lookupKey = `${windowStartMs},${cells.join(',')}`;
    let group = this.#groups.get(lookupKey);
    if (group === undefined) {
      const order = cells.map((cell, index) => (cell === 'null' ? null : (toScalar(values[index]) ?? cell)));
      if (windowMs > 0) {
        cells.unshift(toJson(new Date(windowStartMs)));
        order.unshift(windowStartMs);
      }
      const accumulators = this.#query.operands.map(emptyAccumulator);
      group = { key: `[${cells.join(',')}]`, windowStartMs, cells, order, accumulators, records: 0 };
      checkedLength(group);
      this.#groups.set(lookupKey, group);
    }
    return group;
  }
}

/** Decompresses one batch at a time, and only those that overlap the chunk's range. */
function* batchesOf({ topic, partition, frames, low, high }: Chunk, isBackward: boolean): Generator<OpenBatch> {
  const batches: Uint8Array[] = [];
  for (const cursor = new FrameCursor(frames); nextValidFrame(cursor, { crc32 });) {
    batches.push(frames.subarray(cursor.batchStart, cursor.end));
  }
  for (const bytes of isBackward ? batches.reverse() : batches) {
    const { baseOffset, endOffset } = readOffsets(bytes);
    if (endOffset <= low || baseOffset >= high) continue;
    try {
      yield openBatch(bytes, { codecs: nodeCodecs });
    } catch (error) {
      if (!isDomainError(error)) throw error;
      const name = nameOf({ topic, partition, offset: baseOffset });
      throw new DomainError(error.code, `cannot read the batch at ${name}: ${error.message}`);
    }
  }
}

function positionsOf(batch: OpenBatch, { low, high }: Chunk, isBackward: boolean): RecordPosition[] {
  const positions: RecordPosition[] = [];
  for (const cursor = new RecordCursor(batch); cursor.next() && cursor.offset < high;) {
    const { start, end, offset } = cursor;
    if (offset >= low) positions.push({ start, end, offset });
  }
  return isBackward ? positions.reverse() : positions;
}

function describeFailure(record: RecordVariables, error: unknown): string {
  const notes = [record.lacksJson && 'the value is not JSON', record.formatHint].filter(Boolean);
  return `${nameOf(record)}: ${reasonOf(error)}${notes.length > 0 ? ` (${notes.join('; ')})` : ''}`;
}

function nameOf(record: { topic: string; partition: number | bigint; offset: number | bigint }): string {
  return `offset ${record.offset} of ${record.topic}-${record.partition}`;
}
