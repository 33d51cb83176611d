/** Decides which of the last release's tests `npm run test:release` runs, and which of their failures it excuses. */
import { posix } from 'node:path';
import type { Failure, FileResult } from './test-file.ts';

/** 0.7.0. */
export const lastRelease: string = '51b5200555a60f10aa1cf9fcda264b51108ae9b6';

export interface Excuse {
  readonly file: string;
  /** The test's own name, without those of its suites. */
  readonly name: string;
  /** Any other failure of the same test still counts. */
  readonly error: RegExp;
  /** Why no program that was written against the release is affected. */
  readonly reason: string;
  /** The failure depends on timing, so the excuse is not stale if the test passes. */
  readonly mayPass?: boolean;
}

const hiddenAtOnce = 'An erased record was never promised to a consumer, and now none gets it.';

export const excuses: readonly Excuse[] = [
  {
    file: 'test/erasure/erase.test.ts',
    name: 'every kind of loop reports an erasure in order with the records',
    error: /- +'a',/,
    reason: hiddenAtOnce,
  },
  {
    file: 'test/backup/erased.test.ts',
    name: 'only the chunk with an erased record is rewritten, and a restore to an earlier time still has that record',
    error: /the rewrite/,
    reason: `${hiddenAtOnce} The test takes that as the sign that the log has been rewritten, and advances its clock too early.`,
    mayPass: true,
  },
  {
    file: 'test/backup/erasure-status.test.ts',
    name: 'what nothing removes has no date: an earlier backup, a kept log, a trimmed segment and a broken store',
    error: /- +'disk',/,
    reason: 'A trimmed segment is now rewritten, so it has a date.',
  },
  {
    file: 'test/browser/download.test.ts',
    name: 'the first download has at most 146 KB gzipped',
    error: /\b14[67]\d{3} bytes/,
    reason: "The download has grown by about 1 KB, and this checkout's test limits it.",
  },
  {
    file: 'test/browser/old-browsers.test.ts',
    name: 'the bundle names no newer built-in',
    // The list of uses has exactly these two lines.
    error: /\+ \[\n( *\+ +' +\(signal\) => .*AbortSignal\.any\(\[signal\]\).*\n){2} *\+ \]/,
    reason: 'A worker only tries AbortSignal.any to learn about its platform, and catches the error if it is missing.',
  },
];

/** Tests that use the product from outside, as globs that git also understands. */
export const blackBoxTests: readonly string[] = [
  'test/**/*.test.ts',
  'apps/cli/src/commands/*.test.ts',
  'apps/cli/src/dev*.test.ts',
];

const leftOut = [
  // These test the repository and its tools.
  'test/{conformance,fence,install,releases}/**',
  'test/deploy/image.test.ts',
  'test/docs/{architecture,links}.test.ts',
  // These require a table to list every RPC, method, setting or metric, so any addition fails them.
  'test/contract/{method-table,permissions,rpcs}.test.ts',
  'test/docs/{client-api,operations}.test.ts',
  // These only start this checkout's own fault tests.
  'test/chaos/**',
  // No program depends on the console's screens.
  'test/console/**',
];

/** Quick files that cover the main interfaces, and need nothing but npm. */
export const sample: readonly string[] = [
  'apps/cli/src/commands/produce.test.ts',
  'test/groups/groups.test.ts',
  'test/kafka/kafkajs.test.ts',
  'test/queues/queues.test.ts',
  'test/records/bad-input.test.ts',
  'test/schemas/schemas.test.ts',
  'test/security/client.test.ts',
  'test/tables/table.test.ts',
  'test/transactions/transactions.test.ts',
];

export function isLeftOut(file: string): boolean {
  return leftOut.some((pattern) => posix.matchesGlob(file, pattern));
}

export function staleExcuse({ file, name }: Excuse): Failure {
  return { name, location: file, error: 'the excused failure did not occur; update scripts/release-tests.ts' };
}

export interface ExcusedResult extends FileResult {
  readonly excused: readonly Excuse[];
}

/** Removes a file's excused failures, and adds a failure for each stale excuse. */
export function applyExcuses(result: FileResult, all: readonly Excuse[]): ExcusedResult {
  const own = all.filter(({ file }) => file === result.file);
  const covers = ({ name, error }: Excuse, failure: Failure): boolean =>
    name === failure.name && error.test(failure.error);
  const excused = own.filter((excuse) => result.failures.some((failure) => covers(excuse, failure)));
  // A skipped suite does not report the names of its tests.
  const wasSkipped = ({ name }: Excuse): boolean =>
    result.skips.some((skip) => skip.name === name || result.passed === 0);
  const failures = [
    ...result.failures.filter((failure) => !own.some((excuse) => covers(excuse, failure))),
    ...own.filter((excuse) => !excused.includes(excuse) && !excuse.mayPass && !wasSkipped(excuse)).map(staleExcuse),
  ];
  return { ...result, failures, failed: result.failed - result.failures.length + failures.length, excused };
}
