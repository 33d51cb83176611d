/** The `peers` suite gives Kafka, NATS and Redis the same uncompressed loads as FleetMQ, on the same disk. */
import { onCluster } from '../apps/on-cluster.ts';
import type { Case, Suite } from '../suite.ts';
import { fleetOf } from '../targets/fleet.ts';
import { startSingleNode } from '../targets/single-node.ts';
import { natsWith } from './nats.ts';
import { redisWith } from './redis.ts';
import { kafkaPeer, sideBySide } from './side-by-side.ts';
import { bulk, keyedSends, latency, type Work } from './works.ts';

export function onOneNode(works: readonly Work[]): Case {
  return onCluster(startSingleNode, {
    name: 'one-node',
    method: 'FleetMQ is `fleetmq server`, whose memory includes all three services. Redis serves reads from memory.',
    isWarm: true,
    prepare: (context) =>
      sideBySide(context, {
        replication: 1,
        works,
        peers: [
          kafkaPeer(1),
          { name: 'NATS', start: natsWith('always'), entrances: { 'NATS, syncing': 'direct' } },
          { name: 'Redis', start: redisWith('always'), entrances: { 'Redis, syncing': 'direct' } },
        ],
      }),
  });
}

export function onThreeNodes(works: readonly Work[]): Case {
  return onCluster(fleetOf(3), {
    name: 'three-nodes',
    method: "FleetMQ's client connects through a gateway. Kafka has `acks=all` and `min.insync.replicas=2`.",
    isWarm: true,
    prepare: (context) =>
      sideBySide(context, {
        replication: 3,
        works,
        peers: [kafkaPeer(3)],
      }),
  });
}

export const peersSuite: Suite = {
  name: 'peers',
  title: 'Compared with Kafka, NATS and Redis',
  about: 'The `peers` suite runs one Node client against each system, without compression.',
  cases: [
    onOneNode([bulk('1 KiB', 1024), bulk('100 B', 100), keyedSends(1), keyedSends(100), latency]),
    onThreeNodes([bulk('1 KiB', 1024), keyedSends(3), keyedSends(100)]),
  ],
};
