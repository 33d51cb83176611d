/**
 * The `requests` suite measures callers that await each record or commit. They connect by URL, to `fleetmq server` if
 * it is one node.
 */
import { onCluster } from '../apps/on-cluster.ts';
import type { Suite } from '../suite.ts';
import { fleetOf } from '../targets/fleet.ts';
import { startSingleNode } from '../targets/single-node.ts';
import { commitEach } from './commit-each.ts';
import { keyed, keyedKafka, keyedReplicated, manyClients, oneCaller } from './keyed.ts';
import { liveConsumer } from './live-consumer.ts';
import { neighbors } from './neighbors.ts';
import { startNode, startThreeBrokers } from './own-journal.ts';
import { publishPull } from './publish-pull.ts';
import { single } from './single.ts';

export const requestsSuite: Suite = {
  name: 'requests',
  title: 'Awaited requests',
  about:
    'In the `requests` suite, callers await each record of 100 B. They connect by URL, to `fleetmq server` unless there are replicas.',
  cases: [
    onCluster(startNode, keyed),
    onCluster(startThreeBrokers, keyedReplicated),
    ...[manyClients, liveConsumer].map((each) => onCluster(startSingleNode, each)),
  ],
  extraCases: [
    onCluster(fleetOf(3), keyedKafka),
    ...[oneCaller, commitEach, publishPull, single, neighbors].map((each) => onCluster(startSingleNode, each)),
  ],
};
