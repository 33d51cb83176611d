/** The `kafka` suite: what Kafka clients get from a gateway. */
import { onCluster } from '../apps/on-cluster.ts';
import type { Suite } from '../suite.ts';
import { fleetOf } from '../targets/fleet.ts';
import { startSingleNode } from '../targets/single-node.ts';
import { connections } from './connections.ts';
import { importRate } from './import.ts';
import { throughput } from './throughput.ts';

export const kafkaSuite: Suite = {
  name: 'kafka',
  title: 'Kafka clients',
  about:
    "The `kafka` suite runs Kafka's own performance tools against `fleetmq server` and one Kafka node. The gateway " +
    'transcodes every record, whereas Kafka sends its files unchanged.',
  cases: [onCluster(startSingleNode, throughput)],
  extraCases: [onCluster(fleetOf(1), connections), onCluster(startSingleNode, importRate)],
};
