/** Decides which of the last release's tests `npm run test:release` runs, and which of their failures it excuses. */
import { posix } from 'node:path';
import type { Failure, FileResult } from './test-file.ts';

/** 0.5.0. */
export const lastRelease: string = 'c5763d55f65d32aee8537c483209c4719f13d606';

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

export const excuses: readonly Excuse[] = [
  {
    file: 'test/browser/download.test.ts',
    name: 'the first download has at most 138 KB gzipped',
    error: /14\d{4} bytes in/,
    reason: 'The client has grown by the shared stream.',
  },
  {
    file: 'test/examples/examples.test.ts',
    name: 'each visitor of the React app has its own feed, table and job, across renewals',
    error: /the subscriptions have outlived two tokens/,
    reason: 'The test counts requests to SubscribeKeys, which a page now calls only while it has a single feed open.',
    mayPass: true,
  },
  {
    file: 'test/end-users/access.test.ts',
    name: "no RPC on any listener shows or changes another user's records or jobs",
    error: /\+ \[\n(\s*\+ +'(OpenFeeds at gateway: \{\}|.* UNAUTHORIZED: .* key "secret"\))',?\n)+\s*\+ \]/,
    reason: 'A denial now repeats the key that its caller named, and the test does not know OpenFeeds.',
  },
  {
    file: 'test/fleet/disk-full.test.ts',
    name: "after a crash on a full disk, the journal leaves the controller's reserve, so reads work",
    error: /67108864 are reserved/,
    reason: "The test's disk is smaller than the reserve, so the release too refuses its topic after the first 2 s.",
    mayPass: true,
  },
  {
    file: 'test/kafka/monitoring.test.ts',
    name: 'the CLI shows their protocol type, lag and assignments',
    error: /shop orders 0,1 127\.0\.0\.1'/,
    reason: 'The table of members has gained a last column, HOST. The other columns keep their positions.',
  },
  {
    file: 'test/metrics/prometheus.test.ts',
    name: 'every alert fires in a test and is in the manual',
    error: /- +'FleetMQNodeCrashing'/,
    reason: "The release's manual and alert tests lack a newer alert.",
  },
  {
    file: 'test/metrics/prometheus.test.ts',
    name: 'every query of the dashboard and every metric of the alerts has data',
    error: /data for:\s+fleetmq_manual\s+at /,
    reason: 'The test takes the label `fleetmq_manual` in a runbook URL for a metric.',
  },
  {
    file: 'test/queues/admin.test.ts',
    name: 'a queue that has filled its memory names the setting',
    error: /must be of type string\. Received type undefined/,
    reason: "The test's delayed jobs are now kept on disk, so they stop the queue only until they are stored.",
    mayPass: true,
  },
  {
    file: 'test/security/login.test.ts',
    name: 'repeated wrong passwords are delayed and audited, while other clients keep working',
    error: /a guess is delayed/,
    reason: 'The test repeats one wrong password, which is still refused, but no longer counts as guessing.',
  },
  {
    file: 'test/security/nodes.test.ts',
    name: "a node's certificate cannot be used under another node's ID",
    error: /cluster\.audit\(\{ reason \}\)/,
    reason: "The file tries every RPC, and with the new ones it can exceed the audit log's limit for one address.",
    mayPass: true,
  },
  {
    file: 'test/tiering/restore.test.ts',
    name: 'a restore that ends before a commit hides its records in the store too',
    error: /offset: 14,/,
    reason:
      "The test cuts a commit marker from a point, but not the coordinator's decision, whose end is no longer uploaded at once.",
    mayPass: true,
  },
  {
    file: 'test/tiering/status.test.ts',
    name: 'consume and a lookup by time say that they are waiting for the store',
    error: /got no response within 12000 ms/,
    reason: "The server responds just before the deadline, so on a busy machine the client's timeout can come first.",
    mayPass: true,
  },
  ...['values', 'keys'].map((what) => ({
    file: 'test/end-users/reads.test.ts',
    name: `a read is complete when the ${what} do not fit in the index, and a limited search says so`,
    error: /\+ +7,\s+\+ +1007,/,
    reason: 'The key index also finds the records before keys.search-records, which the test expects to be left out.',
  })),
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
  'test/docs/links.test.ts',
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
  'test/fleet/{bad-input,groups,table,transactions}.test.ts',
  'test/kafka/kafkajs.test.ts',
  'test/queues/queues.test.ts',
  'test/schemas/schemas.test.ts',
  'test/security/client.test.ts',
];

export function isLeftOut(file: string): boolean {
  return leftOut.some((pattern) => posix.matchesGlob(file, pattern));
}

export function staleExcuse({ file, name }: Excuse): Failure {
  return { name, location: file, error: 'the excused failure did not occur; update scripts/release-tests.ts' };
}

/** Removes a file's excused failures, and adds a failure for each stale excuse. */
export function applyExcuses(
  result: FileResult,
  all: readonly Excuse[],
): FileResult & { readonly excused: readonly Excuse[] } {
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
