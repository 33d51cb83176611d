/** Decides which test files a run covers. Paths are relative to the workspace root, with forward slashes. */
import { globSync } from 'node:fs';
import { posix, sep } from 'node:path';
import { root } from './tools.ts';

/** The pure packages and the `domain/` of every service: their tests need no sockets, processes or real disks. */
const unitPath = /^(packages\/(coordinator|log|metadata|raft|record|shared)\/src|services\/[^/]+\/src\/domain)\//;

/**
 * The tests that `npm test` leaves to `npm run test:all`, as directories or as files without `.test.ts`. Every feature must keep
 * an end-to-end test that is not listed here.
 */
export const extendedTests: readonly string[] = [
  // Installs and other languages, which download packages.
  'test/examples/{backlog,languages}',
  'test/foreign',
  'test/install',
  // Runbooks and upgrades.
  'test/docs/runbooks',
  'test/docs/security',
  'test/releases',
  // Tests that need root, Helm, PostgreSQL, Prometheus or SeaweedFS.
  'packages/testkit/src/chaos/slot',
  'packages/testkit/src/power/image-disk',
  'test/backup/{disaster,self-restore}',
  'test/chaos',
  'test/deploy/helm',
  'test/examples/outbox',
  'test/fleet/disk-full',
  'test/metrics/prometheus',
  'test/tiering/capacity',
  // Long fault and load tests.
  'packages/log/src/{crash,crash-cut,compaction/compaction-crash,journal/journal}',
  'packages/simulator',
  'services/broker/src/{catch-up,faults,full-disk,named-cases}',
  'test/backup/{histories,status}',
  'test/{backup,liveness,queues,tiering}/faults',
  'test/tiering/{clones,costs,readers,kafka,status}',
  'test/deploy/{server,windows}',
  'test/fleet/{all-brokers,bad-start,exactly-once,hostile,kill,last-copy,lost-metadata,membership,memory,moves}',
  'test/fleet/{controlled-shutdown,group-transactions,quorum-lost,rolling-restart,scale,table-counters,transactions-kill}',
  'test/fleet/{isolation,slow-broker}',
  'test/schemas/restarts',
  'test/streaming/{load-kill,oracle,query-processes}',
  // Exhaustive tests that start many programs or visit every screen.
  'apps/cli/src/{dev,commands/load,commands/schema}',
  'test/{backup,security}/cli',
  'test/browser',
  'test/console/{backup,open,queues,records,secured}',
  'test/docs/{examples,operations}',
  'test/examples/examples',
  'test/kafka/{isolation,large-requests,monitoring}',
  // The slower variants of features that have other end-to-end tests.
  'apps/cli/src/{commands/consume,query/commands,rebalance/plan}',
  'packages/schema/src/compatibility/json-schema',
  'packages/testkit/src/fleet/fleet',
  'services/broker/src/stores/stores',
  'services/controller/src/controller',
  'services/gateway/src/stalled-member',
  'test/contract/error-messages',
  'test/docs/tutorial',
  'test/end-users/{denials,jobs,limits}',
  'test/fleet/{group-run,group-subscribe,journal}',
  'test/kafka/{read-ahead,transactions}',
  'test/health/{console,nodes}',
  'test/messages/access',
  'test/queues/following',
  'test/security/{client,quota}',
  'test/streaming/{browser,query-follow}',
  'test/tracing/servers',
];

export function findTestFiles(): string[] {
  const exclude = (path: string): boolean => /(^|\/)(node_modules|dist)(\/|$)/.test(withSlashes(path));
  return globSync('{apps,bench,gen,packages,scripts,services,test}/**/*.test.ts', { cwd: root, exclude })
    .map(withSlashes)
    .sort();
}

export function isUnitTest(file: string): boolean {
  return unitPath.test(file);
}

export function isExtendedTest(file: string, patterns: readonly string[] = extendedTests): boolean {
  return patterns.some((pattern) => posix.matchesGlob(file, `${pattern}{.test.ts,/**}`));
}

/** Keeps the files whose path contains one of the filters, and lists the filters that match no file. */
export function applyFilters(
  files: readonly string[],
  filters: readonly string[],
): { readonly selected: readonly string[]; readonly unmatched: readonly string[] } {
  return {
    selected: files.filter(
      (file) => filters.length === 0 || filters.some((filter) => file.includes(withSlashes(filter))),
    ),
    unmatched: filters.filter((filter) => !files.some((file) => file.includes(withSlashes(filter)))),
  };
}

function withSlashes(path: string): string {
  return path.replaceAll(sep, '/');
}
