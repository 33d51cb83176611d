/** Decides which of the last release's tests `npm run test:release` runs, and which of their failures it excuses. */
import { posix } from 'node:path';
import type { Failure, FileResult } from './test-file.ts';

/** 0.8.0. */
export const lastRelease: string = 'bdd0ea92dfa8bca55feaec70d6eb19bdbe5fe35f';

export interface Excuse {
  readonly file: string;
  /** The test's own name, without those of its suites. */
  readonly name: string;
  /** Any other failure of the same test still counts. */
  readonly error: RegExp;
  /** Why no program that was written against the release is affected. */
  readonly reason: string;
  /** The failure depends on timing or on the date, so the excuse is not stale if the test passes. */
  readonly mayPass?: boolean;
}

export const excuses: readonly Excuse[] = [
  ...['gateway', 'broker'].flatMap((server) => [
    {
      file: 'test/stubs/claims/queues.test.ts',
      name: `Wait.await_jobs at the ${server}: It waits for up to 30 s.`,
      error: /the comment is now: .*up to 30 s, whatever/,
      reason: 'Only the wording of the comment has changed.',
    },
    {
      file: 'test/stubs/claims/writes.test.ts',
      name: `Record.headers at the ${server}: at most 1,000`,
      error: /the comment is now: .*at most 100,000/,
      reason: 'From metadata.version 24, a record may have more headers.',
    },
  ]),
  ...[
    ['queues', 'v1.PullRequest.group at the gateway: at most 249 characters'],
    ['reads', 'JoinGroupRequest.group_id at the gateway: 1 to 249 characters'],
    ['reads', 'JoinGroupRequest.group_id at the broker: 1 to 249 characters'],
    ['writes', 'InitTransactionRequest.transactional_id at the gateway: 1 to 249 characters'],
    ['writes', 'InitTransactionRequest.transactional_id at the broker: 1 to 249 characters'],
  ].map(([table, name = '']) => ({
    file: `test/stubs/claims/${table}.test.ts`,
    name,
    error: /the comment is now: .*1,024 bytes/,
    reason: 'From metadata.version 24, an ID may be longer. Every ID that was valid still is.',
  })),
  {
    file: 'test/docs/manual.test.ts',
    name: "anchors are GitHub's, HTML is text, and a target that the manual cannot hold is not a link",
    error: /hljs-string">&lt;value&gt;/,
    reason: "A file's page now highlights its text, which is still escaped.",
  },
  {
    file: 'test/docs/manual.test.ts',
    name: 'an excerpt of a table is one row',
    error: /excerpt/,
    reason: 'The table of settings has moved to another page of the manual.',
  },
  {
    file: 'test/kafka/kafkajs.test.ts',
    name: 'topics and their settings are managed, and a setting that FleetMQ lacks is refused',
    error: /Missing expected rejection/,
    reason: 'A topic with unclean.leader.election.enable=true is created, with false, instead of refused.',
  },
  {
    file: 'apps/cli/src/commands/produce.test.ts',
    name: 'a bad line stops the input exactly there, and --skip resumes',
    error: /4 records to bad-5/,
    reason:
      'From metadata.version 24, the record with 5,000 headers, which is the last case, is stored instead of refused.',
  },
  {
    file: 'test/kafka/topics.test.ts',
    name: 'a value that Kafka accepts is reported as the nearest one that can apply',
    error: /'15728640'/,
    reason: 'From metadata.version 24, a topic that asks for more than 3 MiB gets up to 15 MiB.',
  },
  {
    file: 'test/kafka/protocol.test.ts',
    name: 'a refused batch names all records that are at fault',
    error: /\+ 'NONE '/,
    reason: 'From metadata.version 24, a record with 1,001 headers is stored instead of refused.',
  },
  {
    file: 'test/stubs/service-config.test.ts',
    name: 'it lists exactly the reads, all of which the method table allows to be retried',
    error: /fleetmq\.v1\.MessageService/,
    reason: 'The service config has gained calls of fleetmq.v1 that are safe to retry, and has lost none.',
  },
  {
    file: 'test/queues/prefix.test.ts',
    name: 'a backlog gives the next slot to a new queue, and nothing is leased that cannot start',
    error: /fair\.new to have \{"waiting":1,"running":0,"workers":0\}/,
    reason: 'The test waits for a miscount: a prefix worker without a free slot was missing from `workers`.',
  },
  {
    file: 'test/queues/admin.test.ts',
    name: 'a queue that has filled its memory names the setting',
    error: /The "string" argument must be of type string. Received type undefined/,
    reason:
      "Waiting jobs with keys are now evicted, so the test's 10,000 jobs fill the memory only until the next commit.",
    mayPass: true,
  },
  {
    file: 'test/erasure/batches.test.ts',
    name: 'with a deadline of 20 days, a month of daily erasures keeps the store within three times the topic',
    // The error lists each day's ratio. Only the first seven may have reached 3.
    error: /\s(([12]\.|3\.0)\d*,){7}([12]\.0\d*,){23}[12]\.0/,
    reason: 'The release fails this test too, on the dates when a rewrite period begins within the next week.',
    mayPass: true,
  },
  {
    file: 'test/browser/small-download.test.ts',
    name: 'the small client is one file of at most 20,000 bytes gzipped',
    error: /: 20[0-4]\d\d bytes/,
    reason: 'The client has grown, and its budget is now 20,480 bytes.',
  },
  ...[
    ['deploy/helm', "is secured by default, lists every controller, and keeps the CA's key from the services"],
    ['deploy/helm', "advertises the gateways' Service to Kafka clients, and an external address on a second port"],
    ['deploy/helm', "gives the backup's settings and credentials to the brokers alone"],
    [
      'deploy/helm',
      'updates pods in order, and a pod that awaits its quorum does not block the creation of the others',
    ],
    ['docs/guides/containers', "the containers guide's values reach the pods, and their services accept them"],
  ].map(([file, name = '']) => ({
    file: `test/${file}.test.ts`,
    name,
    error: /no ConfigMap \S*fleetmq-(controller|gateway)\b/,
    reason: "The chart accepts the same values, but now puts the settings into each pod's annotations.",
  })),
  {
    file: 'test/deploy/helm.test.ts',
    name: 'renders a cluster that starts, passes its probes and stores records',
    error: /reading 'fieldPath'/,
    reason: "The test's substitute for Kubernetes cannot take a variable from a ConfigMap, as the chart now does.",
  },
];

/** The text in the release's tests that no longer works, because an internal file has moved, or Node or a library has changed. */
export const replacements: Readonly<Record<string, string>> = {
  'shell/backup/identity.ts': 'shell/backup/continuity/identity.ts',
  'shell/backup/restore-plans.ts': 'shell/backup/restoring/restore-plans.ts',
  'shell/backup/restorer.ts': 'shell/backup/restoring/restorer.ts',
  "import fc from 'fast-check'": "import * as fc from 'fast-check'",
  "'grpc.enable_http_proxy': 0,": "'grpc.enable_http_proxy': 0, 'grpc.ssl_target_name_override': 'localhost',",
};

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
  'test/stubs/claims/guard.test.ts',
  'test/metrics/reference.test.ts',
  // These only start this checkout's own fault tests.
  'test/chaos/**',
  // No program depends on the console's screens.
  'test/console/**',
  // This counts the server's internal function calls, for which each version has its own limits.
  'test/data-path/message-cost.test.ts',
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
