/**
 * The `steady` suite measures delays at fixed rates, as the OpenMessaging benchmark does. Its rounds, rates and warm-ups
 * are sized so that the two published cases take at most about 25 minutes together.
 */
import { redisWith } from '../peers/redis.ts';
import type { Case, Suite } from '../suite.ts';
import { startBareLoop } from '../targets/bare.ts';
import { fleetOf } from '../targets/fleet.ts';
import { startSingleNode } from '../targets/single-node.ts';
import { besideKafka, type Setup } from './beside-kafka.ts';
import { references } from './ladder.ts';
import { tenMinutes } from './ten-minutes.ts';

function ladderCase(name: string, method: string, setup: Setup): Case {
  return { name, method, measure: (options) => besideKafka(setup, options) };
}

const oneNodeMethod =
  'FleetMQ is `fleetmq server`, and Kafka is one node. Redis (`appendfsync always`) and the bare server (`node:http2` and one ' +
  'synced file) have a single stream, without partitions or a group.';

const oneNode = ladderCase('one-node', oneNodeMethod, {
  references: { [references.redis]: redisWith('always'), [references.bare]: startBareLoop },
  startFleetmq: startSingleNode,
  nodes: 1,
  rates: [1_000, 2_500, 5_000, 10_000, 15_000, 20_000, 30_000],
  requiredRates: [1_000, 10_000],
  warmUpRate: 5_000,
  jvmSecondsMax: 80,
});

const threeNodes = ladderCase(
  'three-nodes',
  "Three brokers hold three replicas. FleetMQ's client connects through a gateway. Kafka has `acks=all` and `min.insync.replicas=2`.",
  {
    startFleetmq: fleetOf(3),
    nodes: 3,
    rates: [200, 1_000, 2_500, 5_000, 7_000, 10_000],
    requiredRates: [200, 5_000],
    warmUpRate: 2_000,
    jvmSecondsMax: 150,
  },
);

export const steadySuite: Suite = {
  name: 'steady',
  title: 'Steady load',
  about:
    "The `steady` suite follows the OpenMessaging benchmark's method. One producer sends keyed records of 1 KiB to 100 " +
    'partitions at a fixed rate, and one consumer group reads them. A delay runs from when a record was due until it is ' +
    'delivered, so a backlog counts in full.',
  cases: [oneNode, threeNodes],
  extraCases: [tenMinutes],
};
