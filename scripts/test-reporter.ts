/**
 * A machine-readable reporter for node:test. It writes one JSON object per line for each test that starts, fails or is
 * skipped, and the file's totals last. A file that dies early leaves no totals, so it cannot pass by accident.
 */
import { readFileSync } from 'node:fs';
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';

export type ReportLine =
  | { readonly kind: 'start'; readonly name: string }
  | { readonly kind: 'failure'; readonly name: string; readonly location: string; readonly error: string }
  | { readonly kind: 'skip'; readonly name: string; readonly reason: string }
  | { readonly kind: 'totals'; readonly passed: number; readonly failed: number; readonly cpuMs: number };

// biome-ignore lint/style/noDefaultExport: node:test loads a reporter by its default export.
export default async function* report(events: AsyncIterable<TestEvent>): AsyncGenerator<string, void> {
  for await (const event of events) {
    const line = toLine(event);
    if (line !== undefined) yield `${JSON.stringify(line)}\n`;
  }
}

function toLine(event: TestEvent): ReportLine | undefined {
  if (event.type === 'test:summary') {
    const { tests, passed, skipped, todo } = event.data.counts;
    return { kind: 'totals', passed, failed: tests - passed - skipped - todo, cpuMs: cpuMs() };
  }
  if (event.type === 'test:dequeue') return { kind: 'start', name: event.data.name };
  // An uncaught error that belongs to no test is reported only as a diagnostic.
  if (event.type === 'test:diagnostic' && event.data.message.startsWith('Error: ')) {
    return {
      kind: 'failure',
      name: 'an uncaught error',
      location: process.argv[1] ?? '?',
      error: event.data.message,
    };
  }
  if (event.type !== 'test:pass' && event.type !== 'test:fail') return undefined;
  // Skips are taken from these events because the summary does not count a skipped suite or the tests in it.
  const skip = (event.type === 'test:pass' ? event.data.skip : undefined) ?? event.data.todo;
  if (skip !== undefined && skip !== false) {
    return { kind: 'skip', name: event.data.name, reason: skip === true ? 'no reason given' : skip };
  }
  if (event.type === 'test:pass') return undefined;
  const { name, file, line, details } = event.data;
  // A suite also fails when one of its tests does, and its tests are cancelled when its hook fails. Only the cause gets a line.
  const { failureType } = details.error as { readonly failureType?: string };
  if (failureType === 'cancelledByParent') return undefined;
  if (details.type === 'suite' && failureType === 'subtestsFailed') return undefined;
  // An error in a hook arrives as the cause.
  const error = details.error.cause instanceof Error ? details.error.cause : details.error;
  return { kind: 'failure', name, location: `${file ?? '?'}:${line ?? 0}`, error: inspect(error, { depth: 6 }) };
}

/** The CPU time of this process. On Linux, it includes that of the child processes that have ended. */
function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  const ownMs = (user + system) / 1_000;
  if (process.platform !== 'linux') return ownMs;
  // The fields cutime and cstime of proc_pid_stat(5), which count ticks of 10 ms.
  const stat = readFileSync('/proc/self/stat', 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return ownMs + (Number(fields[13]) + Number(fields[14])) * 10;
}
