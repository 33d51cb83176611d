/**
 * Records that a memory limit has made the queue forget IDs before `deduplicationMs`, or results before `keepResultsMs`, for as
 * long as that can affect a caller. This is stored as a `fleetmq.storage.v1.QueueLosses`, so that a new coordinator
 * still reports it.
 */
import { QueueLossesField } from '@fleetmq/gen/fields';
import { readUint53, visitFields } from '@fleetmq/shared';
import type { JobTable } from '../storage/job-table.ts';
import { attachmentKind, attachmentWriter } from '../storage/record-codec.ts';
import type { QueueMoment } from '../values.ts';

/** How far back the queue still has all IDs, and all results. Each is undefined unless it is shorter than its setting. */
interface KeptWindows {
  readonly keptIdsMs: number | undefined;
  readonly keptResultsMs: number | undefined;
}

export class Losses {
  /** How many IDs and results this coordinator has forgotten early. */
  readonly counts = { ids: 0, results: 0 };
  /** The latest finishing time of any job whose ID, or whose result, was forgotten early. */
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

  /**
   * Stops reporting a loss. Call this once the lost IDs or results would have been removed anyway, so that raising the setting
   * later does not bring the report back.
   */
  end(kind: 'ids' | 'results'): void {
    this.#isChanged ||= this.#lastMs[kind] > 0;
    this.#lastMs[kind] = 0;
  }

  /** Ends the reports that are over, and stores the rest. Call this before the changes that have caused a loss are committed. */
  advance(moment: QueueMoment): void {
    if (this.#lastMs.ids + this.#lastMs.results > 0) {
      const { keptIdsMs, keptResultsMs } = this.windows(moment);
      if (keptIdsMs === undefined) this.end('ids');
      if (keptResultsMs === undefined) this.end('results');
    }
    if (!this.#isChanged) return;
    this.#isChanged = false;
    this.#slot ??= this.#table.newSlot();
    this.#table.attach(this.#slot, () =>
      attachmentWriter(attachmentKind.losses, 32)
        .varintField(QueueLossesField.idsMs, this.#lastMs.ids)
        .varintField(QueueLossesField.resultsMs, this.#lastMs.results)
        .finish(),
    );
  }

  /** The time for IDs counts back from the oldest unread job, and not from now, because that job may still be a duplicate. */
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
