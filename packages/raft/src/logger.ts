/** The values that belong to a log line, such as a term or a node's ID. */
export type RaftLogFields = Readonly<Record<string, number | string | boolean | readonly number[]>>;

/**
 * The core's logging port. It uses debug for the steps of the protocol, info for their rare outcomes, such as a new leader, and warn for what an
 * operator should investigate. A line is a fixed sentence, and its values are in `fields`.
 */
export interface RaftLogger {
  debug(line: string, fields?: RaftLogFields): void;
  info(line: string, fields?: RaftLogFields): void;
  warn(line: string, fields?: RaftLogFields): void;
}

export const silentRaftLogger: RaftLogger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
};
