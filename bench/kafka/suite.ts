/** The `kafka` suite: what Kafka clients get from a gateway. */
import type { PartSuite } from '../parts/suite.ts';
import { connections } from './connections.ts';
import { throughput } from './throughput.ts';

export const kafkaSuite: PartSuite = { name: 'kafka', parts: { throughput, connections } };
