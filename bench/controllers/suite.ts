/** The `controllers` suite measures the metadata quorum. */
import type { PartSuite } from '../parts/suite.ts';
import { measureElections } from './elections.ts';
import { measureOperations } from './operations.ts';
import { measurePartitions } from './partitions.ts';
import { measureSnapshots } from './snapshots.ts';
import { measureTopics } from './topics.ts';

export const controllersSuite: PartSuite = {
  name: 'controllers',
  parts: {
    elections: measureElections,
    operations: measureOperations,
    topics: measureTopics,
    snapshots: measureSnapshots,
    partitions: measurePartitions,
  },
};
