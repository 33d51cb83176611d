/**
 * Collects a transcript's output: what commands print and what the nodes log, in the order that it happens. Log lines
 * below the chosen level are omitted. Level `none` omits everything except command errors.
 */
import type { RaftLogger } from '../../logger.ts';

export const logLevels = ['DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL', 'NONE'] as const;
export type LogLevel = (typeof logLevels)[number];

export class Output {
  level: LogLevel = 'DEBUG';
  #text = '';

  readonly logger: RaftLogger = {
    debug: (line) => this.#log('DEBUG', line),
    info: (line) => this.#log('INFO', line),
    warn: (line) => this.#log('WARN', line),
    error: (line) => this.#log('ERROR', line),
  };

  get isQuiet(): boolean {
    return this.level === 'NONE';
  }

  write(text: string): void {
    if (!this.isQuiet) this.#text += text;
  }

  /** Returns what has been written since the last call. */
  take(): string {
    const text = this.#text;
    this.#text = '';
    return text;
  }

  /** Indents everything that `work` writes by two spaces, and ends it with a newline. */
  indented<Result>(work: () => Result): Result {
    const before = this.take();
    try {
      return work();
    } finally {
      const lines = this.take().split('\n');
      if (lines[lines.length - 1] === '') lines.pop();
      this.#text = before + lines.map((line) => `  ${line}\n`).join('');
    }
  }

  #log(level: LogLevel, line: string): void {
    if (logLevels.indexOf(level) >= logLevels.indexOf(this.level)) this.write(`${level} ${line}\n`);
  }
}
