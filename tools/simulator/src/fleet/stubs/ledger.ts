/** Judges what the stub callers observe. The topics keep all their records. */

import { checkRecords, type RecordEvent, RecordRecorder } from '@fleetmq/faults/records';
import { StubHistory, type StubRecord } from '@fleetmq/faults/stub-caller';
import type { ErrorName } from '@fleetmq/shared';
import type { SimProcess } from '../../process.ts';
import type { FleetInvariants } from '../checks/invariants.ts';
import { callsLastMs, type FleetWorld, type PartitionId } from '../world.ts';

export const inputTopic = 'inputs';
export const outputTopic = 'outputs';
/** A member of the input's plain group takes this long for each record. */
export const handlingMs = 4;

/** The window of such a member is about 1,000 records, and the rest allows for late commits and one further response. */
const bufferedMax = 2_000;
export const historyRule = "the stub callers' history is in order";
export const orderlyRule = 'without faults, no record is repeated and no call refused';

export class StubLedger {
  readonly history: StubHistory;
  readonly #world: FleetWorld;
  readonly #invariants: FleetInvariants;
  readonly #isOrderly: boolean;
  readonly #events: RecordEvent[] = [];
  /** The topic and value of each record that a plain member has handled. */
  readonly #handled = new Set<string>();
  readonly #inits: { readonly transactionalId: string; readonly process: SimProcess; readonly atMs: number }[] = [];

  constructor(world: FleetWorld, invariants: FleetInvariants, isOrderly: boolean) {
    this.#world = world;
    this.#invariants = invariants;
    this.#isOrderly = isOrderly;
    const nowMs = (): number => world.scheduler.time.nowMs;
    this.history = new StubHistory(new RecordRecorder({ nowMs, write: (event) => this.#events.push(event) }));
  }

  /** Nothing is judged once a disk has destroyed committed records. */
  get isExcused(): boolean {
    return this.#invariants.lost.size > 0;
  }

  get handledCount(): number {
    return this.#handled.size;
  }

  acknowledged(place: PartitionId, offset: number): void {
    this.#invariants.acknowledged(place, offset, 'all');
  }

  initializes(transactionalId: string, process: SimProcess): void {
    this.#inits.push({ transactionalId, process, atMs: this.#world.scheduler.time.nowMs });
  }

  /** PRODUCER_FENCED stops a program, so another process must have sent an InitTransaction that could arrive after its first. */
  fenced(transactionalId: string, process: SimProcess, message: string): void {
    const inits = this.#inits.filter((init) => init.transactionalId === transactionalId);
    const sinceMs = (inits.find((init) => init.process === process)?.atMs ?? 0) - callsLastMs;
    const isReplaced = inits.some((init) => init.process !== process && init.atMs >= sinceMs);
    if (!isReplaced) this.fail('only another process fences a producer', message);
  }

  /** Notes a failure that retrying the call would not resolve. */
  refused(method: string, code: ErrorName, message: string): void {
    this.#world.counts.add(`stubs: ${method} refused: ${code}`);
    if (this.#isOrderly) this.fail(orderlyRule, `${method}: ${code}: ${message}`);
  }

  /** Notes how many records wait in the buffers of a slow member. */
  buffered(count: number): void {
    if (this.#isOrderly && count > bufferedMax)
      this.fail('a stream stays close to its commits', `${count} records wait`);
  }

  handled({ topic, partition, offset, value }: StubRecord): void {
    const isRepeated = this.#handled.has(`${topic} ${value}`);
    this.#handled.add(`${topic} ${value}`);
    this.#world.counts.add(`stubs: ${topic} ${isRepeated ? 'repeated' : 'handled'}`);
    if (isRepeated && this.#isOrderly) this.fail(orderlyRule, `${value} at ${topic}/${partition}:${offset}`);
  }

  /** Takes all records of both topics, once the transformers have committed every input. */
  judge(inputs: readonly StubRecord[], outputs: readonly StubRecord[]): void {
    this.history.polls(inputs, inputs);
    this.history.polls(outputs, outputs);
    const { isGood, findings } = checkRecords(this.#events, { findingsMax: 2 });
    if (!isGood) this.fail(historyRule, JSON.stringify(findings));
    const transformed = new Set(outputs.map(({ value }) => value));
    const skipped = inputs.find(({ value }) => !transformed.has(value));
    if (skipped !== undefined) this.fail('every input has an output', JSON.stringify(skipped));
    this.#world.counts.add('stubs: records transformed', outputs.length);
  }

  fail(rule: string, detail: string): void {
    if (!this.isExcused) this.#world.fail('safety', rule, detail);
  }
}
