/**
 * The `requests` suite measures callers that await each record or commit. They connect by URL, to `fleetmq server` if
 * it is one node.
 */
import type { AppSuite } from '../apps/run-cases.ts';
import { fleetOf } from '../targets/fleet.ts';
import { startSingleNode } from '../targets/single-node.ts';
import type { Target } from '../targets/target.ts';
import { commitEach } from './commit-each.ts';
import { keyed, keyedKafka, keyedReplicated, manyClients, oneCaller } from './keyed.ts';
import { liveConsumer } from './live-consumer.ts';

export const requestsSuite: AppSuite<Target> = {
  name: 'requests',
  title: 'Awaited requests',
  clusterOf: (brokers) => (brokers === 1 ? startSingleNode : fleetOf(brokers)),
  cases: [keyed, keyedReplicated, keyedKafka, manyClients, oneCaller, liveConsumer, commitEach],
};
