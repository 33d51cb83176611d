/**
 * The core's logging port, which takes one formatted line per call. It uses debug for flow control, info for changes of
 * role, term, vote or configuration, warn for what an operator should investigate, and error for misuse. Node IDs are
 * hexadecimal.
 */
export interface RaftLogger {
  debug(line: string): void;
  info(line: string): void;
  warn(line: string): void;
  error(line: string): void;
}

export const silentRaftLogger: RaftLogger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};

/** Formats a node ID for log lines. */
export function hex(id: number): string {
  return id.toString(16);
}
