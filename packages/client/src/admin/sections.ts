/** Builds the sections of the admin API. */

import { Acls } from './acls.ts';
import { Backup } from './backup.ts';
import { AdminCalls, type AdminDeps } from './calls.ts';
import { ClusterConfig } from './cluster-config.ts';
import { Features } from './features.ts';
import { Groups } from './groups.ts';
import { Leaders } from './leaders.ts';
import { Metrics } from './metrics.ts';
import { Nodes } from './nodes.ts';
import { Queues } from './queues.ts';
import { Quotas } from './quotas.ts';
import { Reassignments } from './reassignments.ts';
import { Records } from './records.ts';
import { Schemas } from './schemas.ts';
import { Servers } from './servers.ts';
import { Topics } from './topics.ts';
import { Transactions } from './transactions.ts';
import { Users } from './users.ts';

export interface Sections {
  readonly topics: Topics;
  readonly records: Records;
  readonly nodes: Nodes;
  readonly reassignments: Reassignments;
  readonly leaders: Leaders;
  readonly clusterConfig: ClusterConfig;
  readonly features: Features;
  readonly transactions: Transactions;
  readonly groups: Groups;
  readonly queues: Queues;
  readonly schemas: Schemas;
  readonly users: Users;
  readonly acls: Acls;
  readonly quotas: Quotas;
  readonly metrics: Metrics;
  readonly backup: Backup;
  readonly servers: Servers;
}

export function createSections(deps: AdminDeps): Sections {
  const calls = new AdminCalls(deps);
  const topics = new Topics(calls, deps.metadata);
  const records = new Records(calls, deps.metadata);
  return {
    topics,
    records,
    nodes: new Nodes(calls, deps.metadata),
    reassignments: new Reassignments(calls),
    leaders: new Leaders(calls),
    clusterConfig: new ClusterConfig(calls),
    features: new Features(calls),
    transactions: new Transactions(calls, deps.metadata),
    groups: new Groups(calls, deps.metadata),
    queues: new Queues(calls, deps.metadata, topics, records),
    schemas: new Schemas(calls, deps.metadata, topics),
    users: new Users(calls),
    acls: new Acls(calls),
    quotas: new Quotas(calls),
    metrics: new Metrics(calls),
    backup: new Backup(calls),
    servers: new Servers(calls),
  };
}
