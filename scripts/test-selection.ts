/** Decides which test files a run covers. Paths are relative to the workspace root, with forward slashes. */
import { globSync } from 'node:fs';
import { posix, sep } from 'node:path';
import { root } from './tools.ts';

/** The pure packages and the `domain/` of every service: their tests need no sockets, processes or real disks. */
const unitPath = /^(packages\/(coordinator|log|metadata|raft|record|shared)\/src|services\/[^/]+\/src\/domain)\//;

/** What `.ci/run` adds to `npm test`, as directories or as files without `.test.ts`. This list outranks the next one. */
export const extendedTests: readonly string[] = [
  // The stored data of every release, and today's nodes and clients with the last one.
  'test/releases/{backups,changed,expiry,interrupted,invited,large,load-checkpoints,migration,parked,pruned,releases,restored,rewritten,secured,servers,spilled,stored-formats,with-store}',
  'test/releases/{previous-release,upgrade}',
  // The end-to-end tests that ARCHITECTURE.md's table of features names, unless `npm test` has them.
  'test/client/proxy-outages',
  'test/console/schemas',
  'test/controllers/membership',
  'test/end-users/{live,page-client,presence,reads,rooms}',
  'test/erasure/erase',
  'test/kafka/import',
  'test/load/load',
  'test/metrics/usage',
  'test/reassignment/rebalance',
  'test/records/{bad-records,codecs}',
  'test/replication/failover',
  'test/servers/join',
  'test/storage/maintenance',
  'test/tiering/lifecycle',
  'test/tracing/traces',
  // Permissions.
  'test/{end-users,messages}/access',
  'test/end-users/watch-updates',
  'test/messages/work-access',
  'test/{kafka,queues}/security',
  'test/query/query-access',
  'test/security/login',
  // Killed processes, and the restore of a lost cluster.
  'test/backup/restore',
  'test/replication/kill',
  'test/transactions/transactions-kill',
  // The manual's programs, a browser and an install.
  'test/docs/{examples,manual,tutorial}',
  'test/docs/guides/{queues,records}',
  'test/browser/browser',
  'test/install/readme',
  // The test runner itself.
  'scripts/test-run',
];

/** What only `.ci/run full` runs. A test that neither list has is part of `npm test`. */
export const fullTests: readonly string[] = [
  // Installs and other languages, which download packages.
  'test/{foreign,install}',
  'test/examples/{backlog,languages,workers}',
  'test/stubs/{examples,languages}',
  // The code of earlier releases.
  'test/releases',
  // The manual's other guides and examples.
  'test/docs/guides/{authentication,backup,browsers,containers,data,deployment,erasing,install,kafka,monitoring,other-languages,outbox,proxy}',
  'test/docs/guides/{runbooks,runbooks-servers,security,servers,settings,start-cluster,tiered-storage,tracing}',
  'test/docs/{operations,other-languages}',
  'test/examples/{assistant,chat,chat-failures,examples}',
  // Tests that need root, Compose, Helm, PostgreSQL, Prometheus or SeaweedFS.
  'tools/faults/src/{chaos/slot,power/image-disk}',
  'services/broker/src/stores/{s3-store,stores}',
  'test/backup/{disaster,object-lock,stores,versioning}',
  'test/chaos',
  'test/shop/{cluster,erasing,growth,memory,server}',
  'test/deploy/{compose-secured,helm}',
  'test/examples/outbox{,-table}',
  'test/metrics/prometheus',
  'test/storage/disk-full',
  // Long fault and load tests.
  'packages/coordinator/src/queues/{ids/spilled-ids,memory/memory,paging/{evicted-keys,paging},scheduling/order}',
  'packages/log/src/{crash,crash-cut,damage,repair,compaction/compaction{,-crash},journal/journal,keys/cost}',
  'tools/simulator',
  'services/broker/src/{catch-up,compaction,faults,full-disk,groups,minimum,named-cases,replication,reset,silence}',
  'services/controller/src/{controller,membership,replacement,slow-line}',
  'test/backup/{faults,histories,idle-clients,parked-jobs,self-restore,status,takeover}',
  'test/client/{isolation,wrong-clocks}',
  'test/controllers/{lost-metadata,quorum-lost}',
  'test/data-path/{hostile,live-load,memory,scale,waiting-reads}',
  'test/deploy/{bad-start,pruned-release,server,windows}',
  'test/kafka/{isolation,large-requests}',
  'test/{lifecycle,servers}',
  'test/liveness/{faults,killed}',
  'test/load/load-kill',
  'test/query/{client,oracle,query-processes}',
  'test/queues/faults',
  'test/reassignment/{drain,early-topics,migrate,moves}',
  'test/replication/{all-brokers,controlled-shutdown,rolling-restart,slow-broker,unclean-election}',
  'test/schemas/restarts',
  'test/storage/{last-copy,lost-files}',
  'test/stubs/{claims,connections,groups,progress,response-size,retries}',
  'test/tables/table-counters',
  'test/tiering/{capacity,clones,costs,faults,kafka,readers,restore,status,upkeep}',
  'test/transactions/{exactly-once,first-use,group-transactions}',
  // Exhaustive tests that start many programs or visit every screen.
  'apps/cli/src/{dev,dev-secure,program,commands/{admin,bench,load,proto-buf,queue,rebalance,schema,topic-list},rebalance/plan}',
  'bench/{command-line,rounds}',
  'packages/shared/runtime/ops/{lifecycle,standard-output}',
  'packages/testkit/src/{processes,fleet/fleet}',
  'test/{backup,security}/cli',
  'test/{browser,streams}',
  'test/console/{backup,open,outcomes,queues,records,secured,tables}',
  // Smaller features, and the slower variants of those that have other end-to-end tests.
  'apps/cli/src/{commands/{consume,produce},import/changing-source,query/commands}',
  'packages/client/src/integration/{background-producer,consumer-places,linger,many-partitions,producer-retries}',
  'packages/kafka/src/transcoding',
  'packages/query/src/{engine/{oracle,scan},process-evaluator}',
  'packages/rpc/src/{lane/{conformance-clients,gzip,received-memory-lane},tested-node}',
  'packages/schema/src/compatibility/{json-modes,json-schema,protobuf}',
  'tools/faults/src/check/records/execution',
  'services/broker/src/shell/{fetch/inflater,tiering/piece-reader}',
  'services/controller/src/{moves,shell/metadata/security-maintenance}',
  'services/gateway/src/{membership,stalled-member}',
  'test/backup/{backup-frees-disk,clocks,erase,erased,erasure-status,left-out,outcomes,queues}',
  'test/contract/{error-messages,lag-and-size,versions}',
  'test/data-path/{message-cost,old-generation}',
  'test/end-users/{authors,both-clients,denials,imported-rooms,jobs,limits,live-page,offline,revocation,shared-stream,slow-network,writes}',
  'test/erasure/{batches,readers}',
  'test/groups/{group-run,group-subscribe}',
  'test/health/{console,host,nodes,operator-slips,queues,stalls}',
  'test/kafka/{append-time,closed-connections,fetch,gateways,import-cutover,import-logins,import-space,long-ids,monitoring,protocol,read-ahead,topics,transactions}',
  'test/large-records/{clients,memory,storage}',
  'test/load/{load-grpc,load-security}',
  'test/messages/idle',
  'test/metrics/label-limits',
  'test/query/{browser,events,query-follow}',
  'test/queues/{admin,control,copies,costs,erasing,following,idle,ids,joint-polls,linger,options,order,outages,parked,pause,poll-queues}',
  'test/queues/{prefix,prefix-worker,progress,refused-writes,suspects,writes}',
  'test/security/{call-stream,client,cursors,nodes,oidc,partitions,password-rotation,quota,rotation,sha512-upgrade,streams,trusted-proxies}',
  'test/storage/{corrupt-batch,journal}',
  'test/topics/{partition-limits,recreated-topic}',
  'test/tracing',
];

export function findTestFiles(): string[] {
  const exclude = (path: string): boolean => /(^|\/)(node_modules|dist)(\/|$)/.test(withSlashes(path));
  return globSync('{apps,bench,gen,packages,scripts,services,test,tools}/**/*.test.ts', { cwd: root, exclude })
    .map(withSlashes)
    .sort();
}

export function isUnitTest(file: string): boolean {
  return unitPath.test(file);
}

export function tierOf(file: string): 'default' | 'extended' | 'full' {
  if (isListed(file, extendedTests)) return 'extended';
  return isListed(file, fullTests) ? 'full' : 'default';
}

/** These run a whole application with a browser, a proxy and a store, which keeps two cores busy. */
export function runsAlone(file: string): boolean {
  return isListed(file, ['test/shop/{cluster,growth,memory}']);
}

/** The longest kinds of files start first, so that no worker is idle for long at the end of a run. */
export function inStartOrder(files: readonly string[]): string[] {
  const kinds = ['test/shop/', 'test/install/', 'test/', ''];
  const rankOf = (file: string): number => kinds.findIndex((kind) => file.startsWith(kind));
  return files.toSorted((left, right) => rankOf(left) - rankOf(right));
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
