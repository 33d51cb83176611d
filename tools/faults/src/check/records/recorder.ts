/**
 * Records the calls and responses of producers and consumers. The caller decides whether lines go to a file or memory.
 */
import type { Exemptions, RecordCalls, RecordEvent, RecordKind } from './events.ts';

export interface RecorderOptions {
  /** One monotonic clock for all processes. */
  readonly nowMs: () => number;
  /** Called in the order in which things happen. */
  readonly write: (event: RecordEvent) => void;
}

/** An operation in flight. Call exactly one method, or none if the operation never completes. */
export interface RecordedCall<Kind extends RecordKind> {
  ok(output: RecordCalls[Kind]['output']): void;
  /** The operation certainly had no effect. `error` starts with the error code. */
  fail(error: string): void;
  /** The outcome is unknown. */
  info(error: string): void;
}

export class RecordRecorder {
  readonly #options: RecorderOptions;
  #id = 0;

  constructor(options: RecorderOptions) {
    this.#options = options;
  }

  /** Records an invocation. Call this before calling the client. */
  invoke<Kind extends RecordKind>(process: number, kind: Kind, input: RecordCalls[Kind]['input']): RecordedCall<Kind> {
    const id = this.#id++;
    const note = (event: object): void => this.#write({ process, kind, id, ...event });
    note({ type: 'invoke', input });
    return {
      ok: (output) => note({ type: 'ok', output }),
      fail: (error) => note({ type: 'fail', error }),
      info: (error) => note({ type: 'info', error }),
    };
  }

  /** All faults are over. */
  healed(): void {
    this.#write({ process: 0, kind: 'healed', type: 'info' });
  }

  exempt(input: Exemptions): void {
    this.#write({ process: 0, kind: 'exempt', type: 'info', input });
  }

  #write(event: object): void {
    const { nowMs, write } = this.#options;
    // Round to microseconds, because more precision only makes the lines longer.
    write({ timeMs: Math.round(nowMs() * 1_000) / 1_000, ...event } as RecordEvent);
  }
}
