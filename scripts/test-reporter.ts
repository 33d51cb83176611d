/**
 * A machine-readable reporter for node:test. It writes one JSON object per line for each failed or skipped test, and the
 * file's totals last. A file that dies early leaves no totals, so it cannot pass by accident.
 */
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';

export type ReportLine =
  | { readonly kind: 'failure'; readonly name: string; readonly location: string; readonly error: string }
  | { readonly kind: 'skip'; readonly name: string; readonly reason: string }
  | { readonly kind: 'totals'; readonly passed: number; readonly failed: number };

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
    return { kind: 'totals', passed, failed: tests - passed - skipped - todo };
  }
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
  // A suite also fails when one of its tests does, and that test has its own line. An error in a hook arrives as the cause.
  if (details.type === 'suite' && !(details.error.cause instanceof Error)) return undefined;
  const error = details.error.cause instanceof Error ? details.error.cause : details.error;
  return { kind: 'failure', name, location: `${file ?? '?'}:${line ?? 0}`, error: inspect(error, { depth: 6 }) };
}
