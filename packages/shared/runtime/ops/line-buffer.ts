/**
 * Holds the lines that an output cannot take yet, and decides which to drop. It never waits for the output, never reorders
 * lines, and never drops the rest of a line that it has begun to write.
 */

export type LineKind = 'ordinary' | 'error' | 'audit';

export interface DroppedLines {
  audit: number;
  other: number;
}

/** A line is dropped if it would take the buffer past the limit of its kind, so audit lines are the last to be dropped. */
export const bufferBytesMax: Readonly<Record<LineKind, number>> = {
  ordinary: 1 * 2 ** 20,
  error: 2 * 2 ** 20,
  audit: 4 * 2 ** 20,
};

export class LineBuffer {
  /** Counted since the process started. */
  readonly dropped: DroppedLines = { audit: 0, other: 0 };
  /** Called once the output takes bytes again. The lines that it adds are never dropped. */
  onDropped: ((lines: DroppedLines) => void) | undefined;
  readonly #write: (bytes: Uint8Array) => number;
  /** Strings, because a small Buffer would keep its whole pool alive. Only the rest of a partly written line is bytes. */
  readonly #lines: (string | Uint8Array)[] = [];
  #addedBytes = 0;
  #writtenBytes = 0;
  #unreported: DroppedLines = { audit: 0, other: 0 };
  /** The next report waits until the last one has been written, so that reports cannot fill the buffer. */
  #reportEndBytes = 0;
  #isReporting = false;

  /** `write` returns how many bytes the output has taken, and must neither block nor throw. */
  constructor(write: (bytes: Uint8Array) => number) {
    this.#write = write;
  }

  get isEmpty(): boolean {
    return this.#lines.length === 0;
  }

  add(line: string, kind: LineKind): void {
    if (line === '') return;
    const bytes = Buffer.byteLength(line);
    const fits = (): boolean => this.isEmpty || this.#addedBytes + bytes - this.#writtenBytes <= bufferBytesMax[kind];
    if (!this.#isReporting && !fits()) this.flush();
    if (this.#isReporting || fits()) {
      this.#lines.push(line);
      this.#addedBytes += bytes;
      if (!this.#isReporting) this.flush();
    } else {
      const counter = kind === 'audit' ? 'audit' : 'other';
      this.dropped[counter]++;
      this.#unreported[counter]++;
    }
  }

  /** Writes as much as the output takes now. */
  flush(): void {
    const writtenBefore = this.#writtenBytes;
    this.#writeLines();
    const { audit, other } = this.#unreported;
    if (audit + other === 0 || this.#writtenBytes === writtenBefore || this.#writtenBytes < this.#reportEndBytes)
      return;
    this.#unreported = { audit: 0, other: 0 };
    this.#isReporting = true;
    this.onDropped?.({ audit, other });
    this.#isReporting = false;
    this.#reportEndBytes = this.#addedBytes;
    this.#writeLines();
  }

  /** Each line has its own write, which a pipe keeps apart from the lines of other processes. */
  #writeLines(): void {
    for (let line = this.#lines[0]; line !== undefined; line = this.#lines[0]) {
      const bytes = typeof line === 'string' ? Buffer.from(line) : line;
      const count = this.#write(bytes);
      this.#writtenBytes += count;
      if (count < bytes.length) {
        if (count > 0) this.#lines[0] = bytes.subarray(count);
        return;
      }
      this.#lines.shift();
    }
  }
}
