/**
 * Records what stub callers write and read, for the history checker. A transformer may redo an output in many transactions, so
 * the output counts as one send, from its first attempt to its commit. A visible aborted attempt is then a `duplicate`.
 */
import type { RecordedCall, RecordRecorder } from '../check/records/recorder.ts';

export interface Place {
  readonly topic: string;
  readonly partition: number;
}

/** Records for one partition. A value is unique within its topic. */
export interface Write extends Place {
  readonly values: readonly string[];
}

export interface StubRecord extends Place {
  readonly offset: number;
  readonly value: string;
}

export class StubHistory {
  readonly #recorder: RecordRecorder;
  readonly #isRecorded: (value: string) => boolean;
  readonly #processes = new Map<object | string, number>();
  /** An output's send becomes undefined when it is committed. */
  readonly #outputs = new Map<string, RecordedCall<'send'> | undefined>();

  /** `isRecorded` must leave out the values that were produced before the history began. */
  constructor(recorder: RecordRecorder, isRecorded: (value: string) => boolean = () => true) {
    this.#recorder = recorder;
    this.#isRecorded = isRecorded;
  }

  /** Returns the function that takes the first offset of each write. */
  sends(producer: object, writes: readonly Write[]): (offsets: readonly number[]) => void {
    const sends = writes.map((write) => ({ partition: nameOf(write), values: write.values }));
    const call = this.#recorder.invoke(this.#processOf(producer), 'send', { sends, idempotent: false });
    return (offsets) => call.ok({ offsets: recordsOf(writes, offsets).map(({ offset }) => offset) });
  }

  /** Returns the function to call once the transaction has committed. Each partition is one process, so its order is checked too. */
  transforms(writes: readonly Write[]): (offsets: readonly number[]) => void {
    for (const write of writes) {
      const partition = nameOf(write);
      for (const value of write.values) {
        if (this.#outputs.has(value) || !this.#isRecorded(value)) continue;
        const input = { sends: [{ partition, values: [value] }] };
        this.#outputs.set(value, this.#recorder.invoke(this.#processOf(partition), 'send', input));
      }
    }
    return (offsets) => {
      for (const { value, offset } of recordsOf(writes, offsets)) {
        this.#outputs.get(value)?.ok({ offsets: [offset] });
        this.#outputs.set(value, undefined);
      }
    };
  }

  /** Call this whenever a reader's partitions change. */
  subscribes(reader: object, topic: string): void {
    this.#recorder.invoke(this.#processOf(reader), 'subscribe', { topics: [topic] }).ok({});
  }

  polls(reader: object, records: readonly StubRecord[]): void {
    const recorded = records.filter(({ value }) => this.#isRecorded(value));
    const polls = Array.from(Map.groupBy(recorded, nameOf), ([partition, own]) => ({
      partition,
      records: own.map(({ offset, value }) => [offset, value] as const),
    }));
    if (polls.length > 0) this.#recorder.invoke(this.#processOf(reader), 'poll', {}).ok({ polls });
  }

  #processOf(who: object | string): number {
    const process = this.#processes.get(who) ?? this.#processes.size + 1;
    this.#processes.set(who, process);
    return process;
  }
}

function nameOf({ topic, partition }: Place): string {
  return `${topic}/${partition}`;
}

function recordsOf(writes: readonly Write[], offsets: readonly number[]): StubRecord[] {
  return writes.flatMap(({ values, ...place }, index) =>
    values.map((value, position) => ({ ...place, value, offset: (offsets[index] as number) + position })),
  );
}
