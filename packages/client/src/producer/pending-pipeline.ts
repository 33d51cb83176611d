/**
 * Holds a producer's records, in order, while the code that sends them is loading. They already have their space in the
 * budget. If the code does not load, they fail as unsent, and the next record tries again.
 */

import { DomainError } from '@fleetmq/shared';
import { toClientError } from '../rpc/errors.ts';
import { producerPart } from './on-demand.ts';
import type { Pipeline, PipelineSetup } from './pipeline.ts';
import type { TellPlaced } from './receipts.ts';
import { type Accepted, keepRecord } from './record.ts';

export class PendingPipeline implements Pipeline {
  readonly known: ReadonlyMap<string, unknown> = new Map();
  readonly #setup: PipelineSetup;
  readonly #onLoaded: (pipeline: Pipeline) => void;
  readonly #held: [Accepted, TellPlaced | undefined][] = [];
  readonly #ending = new AbortController();
  #loading: Promise<Pipeline | undefined> | undefined;

  constructor(setup: PipelineSetup, onLoaded: (pipeline: Pipeline) => void) {
    this.#setup = setup;
    this.#onLoaded = onLoaded;
    // The page may be offline by the time of its first record.
    this.#loading = this.#load();
  }

  get isEnded(): boolean {
    return this.#ending.signal.aborted;
  }

  enter(record: Accepted, onPlaced: TellPlaced | undefined): void {
    this.#held.push([keepRecord(record), onPlaced]);
    if (this.isEnded) this.#refuseHeld(this.#ending.signal.reason);
    else this.#loading ??= this.#load();
  }

  wake(): void {
    // Nothing can be sent yet.
  }

  hasStall(): boolean {
    return false;
  }

  shareOf(): undefined {
    return undefined;
  }

  async flush(): Promise<void> {
    if (this.#held.length > 0) await (await this.#loading)?.flush();
  }

  end(error: DomainError): void {
    this.#ending.abort(error);
    this.#refuseHeld(error);
  }

  async #load(): Promise<Pipeline | undefined> {
    const { deps, options } = this.#setup;
    try {
      const bounds = { timeoutMs: options.deliveryTimeoutMs, signal: this.#ending.signal };
      const { createPipeline } = await deps.parts.load(producerPart, bounds);
      if (this.isEnded) return undefined;
      const pipeline = createPipeline(this.#setup);
      // A refused record frees space, so later ones can still join the list during this loop.
      for (const [record, onPlaced] of this.#held) pipeline.enter(record, onPlaced);
      this.#onLoaded(pipeline);
      return pipeline;
    } catch (cause) {
      this.#loading = undefined;
      // TIMEOUT would wrongly suggest that the records were sent.
      this.#refuseHeld(new DomainError('NOT_AVAILABLE', toClientError(cause).message, { cause }));
      return undefined;
    }
  }

  #refuseHeld(error: DomainError): void {
    for (const [record, onPlaced] of this.#held.splice(0)) this.#setup.reports.refuse(record, error, onPlaced);
  }
}
