/** The `headline` suite measures only what the README shows, with the loads of the other suites, so that it is quick to repeat. */
import { onCluster } from '../apps/on-cluster.ts';
import { producerTool } from '../kafka/throughput.ts';
import { onOneNode, onThreeNodes } from '../peers/suite.ts';
import { bulkWrites, keyedSends, latency } from '../peers/works.ts';
import { manyJobs } from '../queues.ts';
import type { Case, Suite } from '../suite.ts';
import { startSingleNode } from '../targets/single-node.ts';
import { comparePushServers } from '../visitors/comparison.ts';
import { measureSmallBroadcasts } from '../visitors/loads.ts';

const pages: Case = {
  name: 'pages',
  method: "This is the load of 200 B from the `visitors` suite's `one-room`, without HTTP/1.1 and the bare server.",
  measure: (options) => comparePushServers(options, measureSmallBroadcasts),
};

export const headlineSuite: Suite = {
  name: 'headline',
  title: 'The headline',
  about: "The `headline` suite measures the README's table. These are its figures for every system.",
  cases: [
    onOneNode([bulkWrites('100 B', 100), keyedSends(100), latency]),
    onThreeNodes([bulkWrites('1 KiB', 1024)]),
    onCluster(startSingleNode, producerTool),
    onCluster(startSingleNode, manyJobs),
    pages,
  ],
};
