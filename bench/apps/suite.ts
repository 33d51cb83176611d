/** The `apps` suite measures the loads that applications typically have, such as awaited sends and many partitions. */
import { type FleetTarget, fleetOf } from '../targets/fleet.ts';
import { liveLatency, replicatedWrites } from './against-baseline.ts';
import { awaitedSend } from './awaited-send.ts';
import { bulkPartitions } from './bulk-partitions.ts';
import { jsonProduce } from './json-produce.ts';
import { livePartitions, liveSubscribers } from './live-readers.ts';
import { readPartitions } from './read-partitions.ts';
import type { AppSuite } from './run-cases.ts';
import { runHandler } from './run-handler.ts';
import { tracingCost } from './tracing.ts';

export const appsSuite: AppSuite<FleetTarget> = {
  name: 'apps',
  title: 'Application workloads',
  clusterOf: fleetOf,
  cases: [
    awaitedSend,
    bulkPartitions,
    readPartitions,
    livePartitions,
    liveSubscribers,
    jsonProduce,
    runHandler,
    replicatedWrites,
    liveLatency,
    tracingCost,
  ],
};
