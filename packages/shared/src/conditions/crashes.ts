/** Decides whether a node keeps crashing. An orderly stop ends a series of crashes, and so does a long run. */
import type { Finding, Subject } from './condition.ts';

/** One run of a node. */
export interface Run {
  /** The crashes in a row that came just before it. */
  readonly crashes: number;
  readonly durationMs: number;
  readonly hasStopped: boolean;
}

const crashesMin = 3;
/** A run of this length ends the series, even if it too ends in a crash. */
const stableMs = 3_600_000;
/** This is longer than the ten minutes for which an alert waits. */
const reportedMs = 900_000;

/** Returns the `crashes` of the run that follows this one. */
export function crashesAfter(previous: Run | undefined): number {
  if (previous === undefined || previous.hasStopped) return 0;
  return previous.durationMs >= stableMs ? 1 : previous.crashes + 1;
}

export function crashFindings(subject: Subject, { crashes, durationMs, hasStopped }: Run): Finding[] {
  if (hasStopped || crashes < crashesMin || durationMs >= reportedMs) return [];
  const message = `${subject} keeps crashing: it has restarted ${crashes} times in a row without an orderly stop`;
  return [{ code: 'NODE_CRASHING', subject, message }];
}
