/** The `apps` suite measures what an application pays for many partitions, and for the features that it can turn on. */
import type { Suite } from '../suite.ts';
import { fleetOf } from '../targets/fleet.ts';
import { startSingleNode } from '../targets/single-node.ts';
import { startTiered } from '../targets/tiered-fleet.ts';
import { backupCost } from './backup.ts';
import { bulkPartitions } from './bulk-partitions.ts';
import { onCluster } from './on-cluster.ts';
import { readPartitions } from './read-partitions.ts';
import { schemaCost } from './schemas.ts';
import { securityCost } from './security.ts';
import { startWithSmallObjects, tieredObjects } from './tiered-objects.ts';
import { tieredReaders, tieredReads } from './tiered-reads.ts';
import { tracingCost } from './tracing.ts';

export const appsSuite: Suite = {
  name: 'apps',
  title: 'Partitions and features',
  about:
    'The `apps` suite measures the cost of many partitions, security, schemas and backups. Unless a case says otherwise, ' +
    'records are 100 B and go through a gateway to one broker.',
  cases: [
    ...[bulkPartitions, securityCost].map((each) => onCluster(fleetOf(1), each)),
    ...[schemaCost, backupCost].map((each) => onCluster(startSingleNode, each)),
  ],
  extraCases: [
    ...[readPartitions, tracingCost].map((each) => onCluster(fleetOf(1), each)),
    ...[tieredReads, tieredReaders].map((each) => onCluster(startTiered, each)),
    onCluster(startWithSmallObjects, tieredObjects),
  ],
};
