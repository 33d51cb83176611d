/**
 * Decides which records of a stream topic an erasure selects. A chunk's own key names its run, so it is selected by the key of its job,
 * which is in a header. Workers of 0.8.0 did not write that header, so only the queue can say whose their chunks are.
 */
import type { RecordView } from '@fleetmq/record';
import { ownerKeyHeader, parseStreamKey, type StreamedJob, streamPrefixOf, toLatin1 } from '@fleetmq/shared';
import { type ErasureSelector, selectsByKey, selectsRecord, subjectOf } from '../erasure-selector.ts';

type Selectable = Pick<RecordView, 'key' | 'headers'>;

/** `key` also selects the earlier records with this record's key, so that they share one marker. */
export type Selected = 'key' | 'record' | undefined;

/** The selection of EraseSelected, in any topic. */
export function selectInTopic(selector: ErasureSelector, record: Selectable): Selected {
  if (selectsByKey(selector, record)) return 'key';
  if (!selectsRecord(selector, record) && !selectsByKey(selector, { key: ownerKeyOf(record) })) return undefined;
  return jobOfRun(record.key) === undefined ? 'record' : 'key';
}

/** The selection of one EraseChunks call. It never selects a record that is not a chunk of this queue. */
export class ChunkSelection {
  /** A key of each job with chunks that were passed over because they do not name their owner, by the job's prefix. */
  readonly unownedKeys: Map<string, string> = new Map();
  readonly #queue: string;
  readonly #selector: ErasureSelector | undefined;
  readonly #jobs: ReadonlySet<string>;

  constructor(queue: string, selector: ErasureSelector | undefined, jobs: readonly string[]) {
    this.#queue = queue;
    this.#selector = selector;
    this.#jobs = new Set(jobs);
  }

  select(record: Selectable): Selected {
    const job = jobOfRun(record.key);
    if (job?.queue !== this.#queue) return undefined;
    const prefix = streamPrefixOf(job);
    if (this.#jobs.has(prefix)) return 'key';
    const selector = this.#selector;
    if (selector === undefined) return undefined;
    const key = ownerKeyOf(record);
    if (selectsByKey(selector, { key }) || selector.subjects.has(subjectOf(record))) return 'key';
    if (key === undefined) this.unownedKeys.set(prefix, toLatin1(record.key as Uint8Array));
    return undefined;
  }
}

/** Returns undefined unless this is the key of a run. */
function jobOfRun(key: Uint8Array | undefined): StreamedJob | undefined {
  return key && parseStreamKey(toLatin1(key));
}

export function ownerKeyOf({ headers }: Pick<RecordView, 'headers'>): Uint8Array | undefined {
  return headers.findLast(({ key }) => key === ownerKeyHeader)?.value;
}
