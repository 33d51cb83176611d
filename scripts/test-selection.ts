/** Decides which test files a run covers. Paths are relative to the workspace root, with forward slashes. */
import { globSync } from 'node:fs';
import { posix, sep } from 'node:path';
import { root } from './tools.ts';

/** The pure packages and the `domain/` of every service: their tests need no sockets, processes or real disks. */
const unitPath = /^(packages\/(coordinator|log|metadata|raft|record|shared)\/src|services\/[^/]+\/src\/domain)\//;

/**
 * The tests that `npm test` leaves to `.ci/run`, as directories or as files without `.test.ts`. CONTRIBUTING.md names the features
 * that must keep an end-to-end test that is not listed here.
 */
export const extendedTests: readonly string[] = [
  // Installs, other languages and another Node, which download packages.
  'test/foreign',
  'test/install',
  'test/queues/newest-node',
  // The operator's guides, and upgrades.
  'test/docs/guides/{containers,install,monitoring,proxy,tiered-storage,tracing}',
  'test/releases',
  // Tests that need root, Compose, Helm, PostgreSQL, Prometheus or SeaweedFS.
  'packages/testkit/src/chaos/slot',
  'packages/testkit/src/power/image-disk',
  'test/backup/stores',
  'test/chaos',
  'test/deploy/{compose-secured,helm}',
  'test/examples/outbox{,-table}',
  'test/metrics/prometheus',
  'test/shop/server',
  'test/storage/disk-full',
  // Long fault and load tests.
  'packages/log/src/{crash,crash-cut,damage,repair,compaction/compaction{,-crash},journal/journal,keys/cost}',
  'packages/simulator',
  'packages/coordinator/src/queues/memory/memory',
  'services/broker/src/{compaction,full-disk,groups,reset,silence}',
  'test/backup/takeover',
  'test/controllers/membership',
  'test/deploy/{pruned-release,server,windows}',
  'test/lifecycle',
  'test/liveness/killed',
  'test/reassignment/{drain,rebalance}',
  'test/replication/{failover,unclean-election}',
  'test/servers',
  'test/storage/last-copy',
  'test/stubs/claims/{edge-values,ordinary-actions}',
  'test/stubs/{progress,retries}',
  'test/transactions/exactly-once',
  // Exhaustive tests that start many programs or a browser.
  'apps/cli/src/{program,commands/{admin,bench,rebalance}}',
  'packages/shared/runtime/ops/lifecycle',
  'test/browser',
  'test/docs/guides/{outbox,queues,records}',
  'test/docs/{examples,manual,operations,other-languages,tutorial}',
  'test/examples/{assistant,examples}',
  'test/streams',
  // Smaller features, and the slower variants of those that have other end-to-end tests.
  'apps/cli/src/{commands/{consume,produce},import/changing-source,query/commands}',
  'packages/client/src/integration/{background-producer,consumer-places,linger,many-partitions,producer-retries}',
  'packages/kafka/src/transcoding',
  'packages/query/src/{engine/{oracle,scan},process-evaluator}',
  'packages/rpc/src/{lane/{conformance-clients,gzip,received-memory-lane},tested-node}',
  'packages/schema/src/compatibility/protobuf',
  'packages/testkit/src/check/records/execution',
  'scripts/test-file',
  'services/controller/src/{moves,shell/metadata/security-maintenance}',
  'services/gateway/src/{membership,stalled-member}',
  'test/backup/{backup-frees-disk,erase,erased,left-out,queues}',
  'test/client/proxy-outages',
  'test/console/schemas',
  'test/contract/lag-and-size',
  'test/data-path/message-cost',
  'test/end-users/{access,authors,denials,imported-rooms,jobs,limits,live,revocation,rooms,writes}',
  'test/erasure/{batches,erase,readers}',
  'test/groups/group-subscribe',
  'test/kafka/{append-time,closed-connections,fetch,import,protocol,security,topics,transactions}',
  'test/large-records/{clients,level,storage,unread}',
  'test/load/{load,load-grpc,load-security}',
  'test/messages/{access,idle,work-access}',
  'test/metrics/{label-limits,usage}',
  'test/query/{events,query-access}',
  'test/queues/{admin,control,copies,costs,idle,ids,joint-polls,linger,order,outages,pause,poll-queues,progress,refused-writes,security,suspects,writes}',
  'test/records/{bad-records,codecs}',
  'test/security/{call-stream,login,oidc,partitions,password-rotation,rotation,trusted-proxies}',
  'test/storage/{journal,maintenance}',
  'test/tracing',
];

/**
 * The tests of which `.ci/run` runs those that fit, as test-priority.ts decides. This list outranks the one above. It must not have
 * the end-to-end tests that ARCHITECTURE.md's table names for each feature.
 */
export const preReleaseTests: readonly string[] = [
  // Older releases, and the ways to install that the README does not show.
  'test/install/{archives,client,declarations,git,global,launcher,managers,nestjs,nestjs-versions,nextjs,outbox-recipes,release,vendored}',
  'test/releases/{errors,expiry,idle-workers-0.6.0,pages,prefix-0.{7,8}.0,upgrade-0.{1,2,3,4,5,6,7}.0}',
  // The longest fault and load tests.
  'services/broker/src/{catch-up,faults,minimum,named-cases}',
  'services/controller/src/{controller,membership,replacement}',
  'test/backup/{disaster,faults,histories,idle-clients,parked-jobs,self-restore,status}',
  'test/chaos/{controllers,fleet,gateway-cuts,groups}',
  'test/client/isolation',
  'test/controllers/{lost-metadata,quorum-lost}',
  'test/data-path/{hostile,live-load,memory,scale}',
  'test/deploy/bad-start',
  'test/examples/backlog',
  'test/kafka/{isolation,large-requests}',
  'test/large-records/memory',
  'test/load/load-kill',
  'test/query/{client,oracle,query-processes}',
  'test/reassignment/moves',
  'test/replication/{all-brokers,controlled-shutdown,kill,rolling-restart}',
  'test/schemas/restarts',
  'test/servers/{disks,events,impaired,timeouts}',
  'test/shop/{cluster,erasing,growth,memory}',
  'test/storage/lost-files',
  'test/tables/table-counters',
  'test/tiering/{capacity,clones,costs,faults,kafka,readers,restore,status,upkeep}',
  'test/transactions/{group-transactions,transactions-kill}',
  'test/{liveness,queues}/faults',
  // The short forms of the four longest tests.
  'test/{install/managers,shop/{cluster,growth,memory}}.short',
  // These run whole seeds of the simulator.
  'packages/simulator/src/fleet/{backends,backup,health,illness,kafka,queues,rooms,stubs,tables,tiering}',
  'packages/simulator/src/{main,controllers/controllers,fleet/{cases/load,changed,coordinated,fleet,habits,operated}}',
  // Exhaustive tests that start many programs or visit every screen.
  'apps/cli/src/{dev-secure,commands/{load,queue,schema},rebalance/plan}',
  'packages/testkit/src/{processes,fleet/fleet}',
  'test/browser/{download,live,proxy}',
  'test/console/{backup,open,queues,records,secured}',
  'test/docs/guides/{authentication,backup,browsers,data,deployment,erasing,kafka,other-languages,runbooks,runbooks-servers,security,servers,settings,start-cluster}',
  'test/examples/{chat,languages,workers}',
  'test/{backup,security}/cli',
  // The slowest variants of features that have other end-to-end tests.
  'apps/cli/src/dev',
  'packages/schema/src/compatibility/{json-modes,json-schema}',
  'services/broker/src/{shell/tiering/piece-reader,stores/{s3-store,stores}}',
  'test/backup/{clocks,erasure-status,object-lock,outcomes,versioning}',
  'test/contract/{error-messages,versions}',
  'test/data-path/old-generation',
  'test/end-users/{offline,shared-stream}',
  'test/foreign/scram',
  'test/groups/group-run',
  'test/health/{console,host,nodes,operator-slips,queues}',
  'test/kafka/import-logins',
  'test/kafka/{gateways,import-cutover,import-space,monitoring,read-ahead}',
  'test/query/{browser,query-follow}',
  'test/queues/{erasing,following,options,parked,prefix-worker}',
  'test/reassignment/migrate',
  'test/replication/slow-broker',
  'test/security/sha512-upgrade',
  'test/security/{client,nodes,quota,streams}',
  'test/storage/corrupt-batch',
  'test/stubs/claims/{backups,many,outages}',
  'test/stubs/{examples,languages,response-size}',
  'test/topics/{partition-limits,recreated-topic}',
  'test/tracing/servers',
];

/** The pre-release tests that a run with a deadline leaves to `.ci/run full`, because it covers their subjects in less time. */
export const fullOnlyTests: readonly string[] = [
  // Each of these takes about a quarter of an hour, and has a short form beside it.
  'test/{install/managers,shop/{cluster,growth,memory}}',
  // These run random seeds of a scenario, as the `simulations` stage does, and its seeds show every outcome that they require.
  // A file with a scripted case, a seed that once failed or a rarer outcome does not belong here.
  'packages/simulator/src/controllers/controllers',
  'packages/simulator/src/fleet/{backends/backends,coordinated,fleet,health/health,queues/queues,stubs/stubs}',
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

export function isFullOnly(file: string): boolean {
  return isListed(file, fullOnlyTests);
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
