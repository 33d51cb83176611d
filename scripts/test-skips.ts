/**
 * The tests that CI may skip. CI has root and installs every tool that the tests need, so any other skip means that
 * coverage was lost, and `npm test -- --strict` reports it as a failure.
 */
import type { Skip } from './test-file.ts';

const expectedSkips: readonly Pick<Skip, 'file' | 'name'>[] = [];

export function isExpectedSkip(skip: Skip): boolean {
  return expectedSkips.some(({ file, name }) => file === skip.file && name === skip.name);
}

export function formatSkip({ file, name, reason }: Skip): string {
  return `skipped  ${file}: ${name} (${reason})`;
}
