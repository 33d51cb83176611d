/**
 * Scans the brokers' log output. It counts recoveries, truncations and rebuilds, and reports corruption, which must
 * never occur.
 */
import * as fs from 'node:fs';
import * as path from 'node:path';
import type { ErrorName } from '@fleetmq/shared';

export interface BrokerLogs {
  /** How often each event was logged. */
  readonly counts: Readonly<Record<string, number>>;
  /** The log lines that report unreadable durable data. */
  readonly damage: readonly string[];
}

/** Maps log messages to counter names. */
const told: Readonly<Record<string, string>> = {
  'truncated a torn write at the end of the log': 'torn tails cut at a start',
  'truncating the log where it diverges from the leader': 'followers cut back by leader epoch',
  "resetting the log at the leader's request": 'followers begun anew',
};

const damage: readonly unknown[] = ['log failed', 'the scrubber found a corrupt log'];

/** `excused` lists the error codes that injected disk faults may cause. Those failures are only counted. */
export function readBrokerLogs(logFolder: string, excused: readonly ErrorName[]): BrokerLogs {
  const counts: Record<string, number> = {};
  const found: string[] = [];
  for (const name of fs.readdirSync(logFolder).filter((each) => each.startsWith('broker-'))) {
    for (const line of fs.readFileSync(path.join(logFolder, name), 'utf8').split('\n')) {
      const { message = '', code = '' } = parse(line);
      const isExcused = excused.some((each) => each === code);
      const what = damage.includes(message) && isExcused ? `logs that failed with ${code}` : told[message];
      if (what !== undefined) counts[what] = (counts[what] ?? 0) + 1;
      if (damage.includes(message) && !isExcused) found.push(`${name}: ${line.slice(0, 500)}`);
    }
  }
  return { counts, damage: found };
}

interface LogLine {
  readonly message?: string;
  readonly code?: string;
}

/** Returns an empty object for a line that is not JSON, such as one truncated by a power cut. */
function parse(line: string): LogLine {
  try {
    return JSON.parse(line) as LogLine;
  } catch {
    return {};
  }
}
