/** Reads the offsets that Kafka's console consumer, kcat and rpk take, as positions for `consume --from` and `--until`. */
import { UsageError } from '../failure.ts';
import { shellWord } from '../output/escape.ts';

const starts = new Map([
  ['beginning', 'earliest'],
  ['start', 'earliest'],
  ['oldest', 'earliest'],
  ['earliest', 'earliest'],
  ['end', 'latest'],
  ['newest', 'latest'],
  ['latest', 'latest'],
]);

/** Converts the value of `--offset`. A value that is no other tool's offset is left for `--from` to refuse. */
export function startOf(offset: string): string {
  const start = sameStart(offset);
  if (start !== undefined) return start;
  const advice = adviceFor(offset);
  if (advice === undefined) return offset;
  throw new UsageError(`--offset does not take "${offset}"`, advice);
}

/** kcat and rpk take an offset as `-o`, which is the output format here. Returns an error only if `value` is an offset. */
export function offsetAsOutputError(value: string): UsageError | undefined {
  const start = sameStart(value);
  const advice = start === undefined ? adviceFor(value) : `--from ${shellWord(start)}`;
  if (advice === undefined) return undefined;
  return new UsageError(`-o is the output format, but "${value}" is an offset`, advice);
}

function sameStart(offset: string): string | undefined {
  if (/^-?\d+$/.test(offset)) return offset;
  // kcat writes s@TIME, and rpk @TIME. Only an ISO time has a colon that does not begin the end of a range.
  const time = /^s?(@(?:[^:]+|[\d-]+T[\d:.+Z-]+))$/.exec(offset)?.[1];
  return time ?? starts.get(offset);
}

function adviceFor(offset: string): string | undefined {
  if (offset === 'stored') return '--group GROUP, which resumes from the committed offsets';
  if (/^e@\d+$/.test(offset)) return `--from earliest --until ${offset.slice(1)}`;
  const range = /^(\d*):(\d+|end)$/.exec(offset);
  if (range !== null) return `--from ${range[1] || 'earliest'} --until ${range[2]}`;
  if (/^\+\d|^\d+[:-]|^@.*:/.test(offset)) return '--from and --until, each with an absolute offset or @TIME';
  return undefined;
}
