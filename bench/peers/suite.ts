/**
 * The `peers` suite gives Kafka, NATS and Redis the same uncompressed loads as FleetMQ, on the same disk and in the
 * same rounds. Each system writes and reads with the fastest of its Node clients, both with and without a sync before
 * each acknowledgment.
 */
import type { BenchCase } from '../bench-case.ts';
import type { CaseSuite } from '../case-suite.ts';
import { peerCharts } from '../plot/peer-charts.ts';
import { startBareLoop } from '../targets/bare.ts';
import { fleetOf } from '../targets/fleet.ts';
import { startSingleNode } from '../targets/single-node.ts';
import { plainWorkload } from '../workload.ts';
import { kafkaOf } from './kafka.ts';
import { natsWith } from './nats.ts';
import { redisWith } from './redis.ts';
import { baseline, oneNode, type System, threeNodes } from './systems.ts';
import { peerTables } from './tables.ts';
import { works } from './works.ts';

/** The baseline has no partitions, and the `requests` suite measures the keyed load on three nodes. */
function casesOf(systems: readonly System[], replication: 1 | 3): BenchCase[] {
  return works.flatMap(({ name, title, size, partitions, measure }) =>
    systems
      .filter((system) => measure.kind !== 'keyed' || (replication === 1 && system !== baseline))
      .map((system) => ({
        name: `${system.name}-${name}`,
        title: system.title,
        target: system.target,
        entrance: system.entrance,
        section: `${title}, ${replication === 1 ? 'one node' : 'three nodes'}`,
        workload: { ...plainWorkload, size, partitions, replication },
        measure,
        ...(replication === 1 && measure.kind !== 'keyed' && { baseline: `${baseline.name}-${name}` }),
      })),
  );
}

const oneNodeTargets = {
  bare: startBareLoop,
  'fleet-server': startSingleNode,
  'fleet-1': fleetOf(1),
  redis: redisWith('everysec'),
  'redis-always': redisWith('always'),
  nats: natsWith('2m'),
  'nats-always': natsWith('always'),
  'kafka-1': kafkaOf(1),
};
const threeNodeTargets = { 'fleet-3': fleetOf(3), 'kafka-3': kafkaOf(3) };

export const peersSuite: CaseSuite = {
  name: 'peers',
  title: 'FleetMQ and its peers',
  stages: [
    { targets: oneNodeTargets, cases: casesOf(oneNode, 1) },
    { targets: threeNodeTargets, cases: casesOf(threeNodes, 3) },
  ],
  tablesOf: peerTables,
  chartsOf: peerCharts,
};
