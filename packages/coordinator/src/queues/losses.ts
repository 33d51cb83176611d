/**
 * Remembers how far a limit has shortened `deduplicationMs` and `keepResultsMs`, for as long as that can affect a caller. From
 * metadata.version 23, it is stored as a `fleetmq.storage.v1.QueueLosses`, so that a new coordinator still reports it.
 */
import { QueueLossesField } from '@fleetmq/gen/internal';
import { readUint53, visitFields } from '@fleetmq/shared';
import type { JobTable } from './job-table.ts';
import { attachmentKind, attachmentWriter } from './record-codec.ts';
import type { QueueMoment } from './values.ts';

/** The times for which a queue has all IDs and all results. Each is undefined unless it is shorter than its setting. */
interface KeptWindows {
  readonly keptIdsMs: number | undefined;
  readonly keptResultsMs: number | undefined;
}

export class Losses {
  /** How many have been lost under this coordinator. */
  readonly counts = { ids: 0, results: 0 };
  /** When the newest job finished that has lost its ID or its result. */
  readonly #lastMs = { ids: 0, results: 0 };
  readonly #table: JobTable;
  #slot: number | undefined;
  #isChanged = false;

  constructor(table: JobTable) {
    this.#table = table;
    for (const { slot, reader } of table.take(attachmentKind.losses)) {
      this.#slot = slot;
      visitFields(reader, (field) => {
        if (field === QueueLossesField.idsMs) this.#lastMs.ids = readUint53(reader, 'ids_time');
        else if (field === QueueLossesField.resultsMs) this.#lastMs.results = readUint53(reader, 'results_time');
      });
    }
  }

  add(kind: 'ids' | 'results', count: number, finishedMs: number): void {
    this.counts[kind] += count;
    this.#lastMs[kind] = Math.max(this.#lastMs[kind], finishedMs);
    this.#isChanged = true;
  }

  /** Call this when what was lost would be gone anyway. A setting that is raised later must not bring the report back. */
  end(kind: 'ids' | 'results'): void {
    this.#isChanged ||= this.#lastMs[kind] > 0;
    this.#lastMs[kind] = 0;
  }

  /** Call this before the changes that have caused a loss are stored. */
  advance(moment: QueueMoment): void {
    if (this.#lastMs.ids + this.#lastMs.results > 0) {
      const { keptIdsMs, keptResultsMs } = this.windows(moment);
      if (keptIdsMs === undefined) this.end('ids');
      if (keptResultsMs === undefined) this.end('results');
    }
    if (!this.#isChanged || !moment.hasSpilledIds) return;
    this.#isChanged = false;
    this.#slot ??= this.#table.newSlot();
    this.#table.attach(this.#slot, () =>
      attachmentWriter(attachmentKind.losses, 32)
        .varintField(QueueLossesField.idsMs, this.#lastMs.ids)
        .varintField(QueueLossesField.resultsMs, this.#lastMs.results)
        .finish(),
    );
  }

  /** An ID is needed until the queue has read the jobs that were added within its time. */
  windows({ wallMs, settings, unreadFromMs = [] }: QueueMoment): KeptWindows {
    const shortened = (lastMs: number, nowMs: number, wantedMs: number): number | undefined => {
      const keptMs = Math.max(0, nowMs - lastMs);
      return lastMs > 0 && keptMs < wantedMs ? keptMs : undefined;
    };
    return {
      keptIdsMs: shortened(this.#lastMs.ids, Math.min(wallMs, ...unreadFromMs), settings.deduplicationMs),
      keptResultsMs: shortened(this.#lastMs.results, wallMs, settings.keepResultsMs),
    };
  }
}
