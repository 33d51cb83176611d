/** Decides which test files a run covers. Paths are relative to the workspace root, with forward slashes. */
import { globSync } from 'node:fs';
import { posix, sep } from 'node:path';
import { root } from './tools.ts';

/** The pure packages and the `domain/` of every service: their tests need no sockets, processes or real disks. */
const unitPath = /^(packages\/(coordinator|log|metadata|raft|record|shared)\/src|services\/[^/]+\/src\/domain)\//;

/**
 * The tests that `npm test` leaves to `.ci/run`, as directories or as files without `.test.ts`. Every main feature must keep an
 * end-to-end test that is not listed here.
 */
export const extendedTests: readonly string[] = [
  // Installs and other languages, which download packages.
  'test/examples/languages',
  'test/foreign',
  'test/install',
  // Runbooks and upgrades.
  'test/docs/runbooks',
  'test/releases',
  // Tests that need root, Helm, PostgreSQL, Prometheus or SeaweedFS.
  'packages/testkit/src/chaos/slot',
  'packages/testkit/src/power/image-disk',
  'services/broker/src/stores/{s3-store,stores}',
  'test/backup/{self-restore,stores}',
  'test/chaos',
  'test/deploy/helm',
  'test/examples/outbox',
  'test/fleet/disk-full',
  'test/metrics/prometheus',
  // Long fault and load tests.
  'packages/log/src/{crash,crash-cut,damage,compaction/compaction{,-crash},journal/journal}',
  'packages/simulator',
  'services/broker/src/{catch-up,compaction,faults,full-disk,groups,minimum,named-cases,reset,silence}',
  'services/controller/src/{controller,membership,replacement}',
  'test/backup/{histories,outcomes,status}',
  'test/{backup,queues}/faults',
  'test/deploy/{server,windows}',
  'test/fleet/{all-brokers,controlled-shutdown,corrupt-batch,exactly-once,last-copy,membership,quorum-lost}',
  'test/fleet/{drain,live-load,migrate,rebalance,slow-broker,transactions-kill,unclean-election}',
  'test/liveness/killed',
  'test/schemas/restarts',
  'test/tiering/{clones,kafka,restore,status}',
  // Exhaustive tests that start many programs or visit every screen.
  'apps/cli/src/{dev,dev-secure,program,commands/{admin,bench,load,queue,rebalance,schema}}',
  'packages/shared/runtime/ops/lifecycle',
  'packages/testkit/src/{processes,fleet/fleet}',
  'test/browser',
  'test/console/{backup,open,queues}',
  'test/docs/{examples,operations,tutorial}',
  'test/examples/examples',
  'test/kafka/monitoring',
  'test/security/cli',
  // The slower variants of features that have other end-to-end tests.
  'apps/cli/src/{commands/consume,query/commands,rebalance/plan}',
  'packages/client/src/integration/{background-producer,many-partitions}',
  'packages/query/src/{engine/oracle,process-evaluator}',
  'packages/rpc/src/lane/conformance-clients',
  'packages/schema/src/compatibility/protobuf',
  'services/broker/src/shell/tiering/piece-reader',
  'services/gateway/src/stalled-member',
  'test/backup/queues',
  'test/contract/{error-messages,versions}',
  'test/end-users/{access,denials,jobs,limits,writes}',
  'test/fleet/{backup-frees-disk,codecs,group-run,group-subscribe,journal,partition-limits,recreated-topic}',
  'test/health/{console,nodes,queues}',
  'test/kafka/{append-time,closed-connections,fetch,gateways,read-ahead,security,topics,transactions}',
  'test/messages/access',
  'test/metrics/usage',
  'test/queues/{admin,following,options,security}',
  'test/security/{call-stream,client,nodes,oidc,partitions,quota,rotation,streams}',
  'test/streaming/{browser,client,events,load,load-grpc,load-security,query-access,query-follow}',
  'test/tracing',
];

/**
 * The tests that only `.ci/run full` and `npm run test:all` run. This list outranks the one above. Every feature must keep an
 * end-to-end test that is not listed here.
 */
export const preReleaseTests: readonly string[] = [
  // Older releases, and the ways to install that the README does not show.
  'test/install/{archives,git,launcher,managers,release,vendored}',
  'test/releases/upgrade-0.{1,2,3,4}.0',
  // The longest fault and load tests. The simulator and shorter tests check the same rules.
  'test/backup/{disaster,parked-jobs}',
  'test/chaos/{controllers,groups}',
  'test/examples/backlog',
  'test/fleet/{bad-start,group-transactions,hostile,isolation,kill,lost-metadata,memory,moves}',
  'test/fleet/{rolling-restart,scale,table-counters}',
  'test/kafka/{isolation,large-requests}',
  'test/liveness/faults',
  'test/streaming/{load-kill,oracle,query-processes}',
  'test/tiering/{capacity,costs,faults,readers,upkeep}',
  // These run whole seeds to test the simulator itself, and CI runs seeds of every scenario anyway.
  'packages/simulator/src/{main,controllers/controllers,fleet/{changed,coordinated,fleet,habits,operated}}',
  'packages/simulator/src/fleet/{backends,backup,health,illness,kafka,queues,tiering}',
  // Exhaustive variants.
  'packages/schema/src/compatibility/{json-modes,json-schema}',
  'test/backup/cli',
  'test/console/{records,secured}',
  'test/docs/security',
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

export function tierOf(file: string): 'default' | 'extended' | 'pre-release' {
  if (isListed(file, preReleaseTests)) return 'pre-release';
  return isListed(file, extendedTests) ? 'extended' : 'default';
}

export function isListed(file: string, patterns: readonly string[]): boolean {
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
