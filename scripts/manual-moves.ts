/** Keeps links into the served manual working after a page or a section has moved. */

/** The pages outside docs/ that are served at the address that they once had. The keys are paths in the repository. */
export const formerPaths: Readonly<Record<string, string>> = {
  "packages/coordinator/README.md": "internals/coordinators.html",
  "packages/coordinator/src/groups/README.md": "internals/kafka-groups.html",
  "packages/log/README.md": "internals/storage-format.html",
  "packages/query/README.md": "internals/queries.html",
  "packages/raft/README.md": "internals/raft.html",
  "packages/rpc/README.md": "internals/data-path.html",
  "packages/security/gate/README.md": "internals/authorization.html",
  "packages/security/login/README.md": "internals/authentication.html",
  "proto/README.md": "internals/contract.html",
  "services/broker/src/shell/backup/README.md": "internals/backup.html",
  "services/broker/src/shell/tiering/README.md": "internals/tiered-storage.html",
  "services/controller/src/domain/servers/README.md": "internals/servers.html",
  "services/gateway/src/shell/kafka/README.md": "internals/kafka.html"
};

/** For each page, the anchors of its former sections, each with a link to its new place. */
export const movedSections: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "README.md": {
    "from-one-server-to-three": "docs/operating/deployment.md#from-one-server-to-three"
  },
  "docs/tutorial.md": {
    "1-record-orders-in-a-topic": "start/events.md#1-record-orders-in-a-topic",
    "2-read-them-in-a-group": "start/events.md#2-read-them-in-a-group",
    "3-share-the-work-with-a-queue": "start/jobs.md",
    "4-show-a-live-table-in-a-browser": "start/live-page.md",
    "5-crash-the-server": "start/events.md#3-crash-the-server"
  },
  "docs/operating/configuration.md": {
    "node-and-network": "../reference/settings.md#node",
    "security": "../reference/settings.md#security",
    "controllers": "../reference/settings.md#controllers",
    "replication-and-storage": "../reference/settings.md#replication-and-storage",
    "journal": "../reference/settings.md#journal",
    "backup": "../reference/settings.md#backup",
    "groups-and-transactions": "../reference/settings.md#groups-and-transactions",
    "queues-schemas-and-pull": "../reference/settings.md#queues-schemas-and-pull",
    "bulk-loads": "../reference/settings.md#bulk-loads",
    "broker-limits": "../reference/settings.md#broker-limits",
    "connection-and-gateway-limits": "../reference/settings.md#connection-and-gateway-limits",
    "kafka-clients": "../reference/settings.md#kafka-clients",
    "queries": "../reference/settings.md#queries"
  },
  "docs/operating/monitoring.md": {
    "controllers": "../reference/metrics.md#controllers",
    "brokers": "../reference/metrics.md#brokers",
    "gateways": "../reference/metrics.md#gateways",
    "topics-and-groups": "../reference/metrics.md#brokers"
  },
  "docs/reference/cli.md": {
    "producing": "commands.md#produce",
    "loading-files": "commands.md#load",
    "consuming": "commands.md#consume",
    "querying": "commands.md#query",
    "schemas": "commands.md#schema",
    "generating-stubs": "commands.md#proto-export",
    "in-a-project-that-uses-buf": "commands.md#proto-export",
    "benchmarking": "commands.md#bench",
    "topics-groups-and-transactions": "commands.md#topic",
    "topic-details": "commands.md#topic-list",
    "queues": "commands.md#queue",
    "erasing-a-users-data": "commands.md#erase",
    "cluster-administration": "commands.md#cluster",
    "checking-a-change": "commands.md#cluster-preflight",
    "importing-from-kafka": "commands.md#import-kafka",
    "backup-and-restore": "commands.md#backup",
    "users-acls-quotas-and-tokens": "commands.md#acl",
    "certificates": "commands.md#certs",
    "servers": "commands.md#server",
    "development-cluster": "commands.md#dev"
  },
  "docs/reference/client-api.md": {
    "client": "client/client.md#client",
    "functions-and-codecs": "client/client.md#codec",
    "errors": "client/client.md#domainerror",
    "denied-calls": "client/client.md#tokenprovider",
    "wrong-clocks": "client/producing.md#sendoptionstimestamp-property",
    "the-pages-client": "client/pages.md#page",
    "records-that-cannot-be-decoded": "client/consuming.md#consumedrecord",
    "table": "client/tables.md#table",
    "queues": "client/queue-admin.md#queues",
    "producer": "client/producing.md#producer",
    "transactionalproducer": "client/producing.md#transactionalproducer",
    "consumer": "client/consuming.md#consumer",
    "groupconsumer": "client/consuming.md#groupconsumer",
    "consumedrecord": "client/consuming.md#consumedrecord",
    "queue": "client/queues.md#queue",
    "worker": "client/queues.md#worker",
    "livestore": "client/pages.md#livestore",
    "view": "client/pages.md#view",
    "presence": "client/pages.md#presence",
    "query": "client/queries.md#query",
    "queryrecord": "client/queries.md#queryrecord",
    "eventfeed": "client/queries.md#eventfeed",
    "admin": "client/admin.md#admin",
    "admintopics": "client/admin.md#admintopics",
    "groups": "client/admin.md#groups",
    "schemas": "client/admin.md#schemas",
    "transactions": "client/admin.md#transactions",
    "users": "client/admin.md#users",
    "acls": "client/admin.md#acls",
    "quotas": "client/admin.md#quotas",
    "backup": "client/admin.md#backup",
    "metrics": "client/admin.md#metrics",
    "reassignments": "client/admin.md#reassignments",
    "leaders": "client/admin.md#leaders",
    "clusterconfig": "client/admin.md#clusterconfig",
    "features": "client/admin.md#features",
    "servers": "client/admin.md#servers"
  },
  "docs/reference/consumers.md": {
    "edge-cases": "client/consuming.md#groupconsumer",
    "dead-letters": "client/consuming.md#runoptionsdeadlettertopic-property",
    "unreadable-batches": "client/consuming.md#unreadablebatcherror"
  },
  "docs/reference/protocol.md": {
    "retries-in-a-transaction": "rpcs/producer.md#producerequest"
  },
  "docs/reference/queues.md": {
    "set-up-a-queue-and-its-workers": "client/queue-admin.md#createqueueoptions",
    "inspect-jobs": "client/queue-admin.md#queuesjobs-method",
    "erasing": "client/admin.md#adminerase-method",
    "add-jobs": "client/queues.md#queueadd-method",
    "edge-cases": "client/queues.md#queueadd-method",
    "drop-or-replace-duplicates": "client/queues.md#joboptions",
    "keep-jobs-in-order": "client/queues.md#joboptions",
    "delay-a-job": "client/queues.md#jobdelay",
    "run-jobs": "client/queues.md#job",
    "prefetching": "client/queues.md#workoptionsprefetch-property",
    "closing-a-worker": "client/queues.md#workerclose-method",
    "retry-a-job": "client/queues.md#retrylatererror",
    "slow-a-queue-down": "client/queues.md#postponeerror",
    "get-a-result-or-progress": "client/queues.md#queueresult-method",
    "remove-jobs": "client/queues.md#queuecancel-method"
  },
  "docs/reference/topic-settings.md": {
    "compaction": "topics.md#compaction",
    "erasing": "topics.md#erasing",
    "large-records": "topics.md#large-records",
    "append-times": "topics.md#append-times",
    "internal-topics": "topics.md#internal-topics",
    "refused-topics": "topics.md#refused-topics"
  },
  "docs/reference/views.md": {
    "starting-and-stopping": "client/pages.md#livestore",
    "snapshots": "client/pages.md#viewsnapshot",
    "views": "client/pages.md#view",
    "edits": "client/pages.md#viewoptionsidof-property"
  },
  "docs/reference/watch.md": {
    "failures": "rpcs/message.md#watch"
  }
};
