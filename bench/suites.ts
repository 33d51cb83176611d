/** The suites whose results are published, in the order in which `--suite all` runs them. */
import { appsSuite } from './apps/suite.ts';
import { availabilitySuite } from './availability/suite.ts';
import { headlineSuite } from './headline/suite.ts';
import { kafkaSuite } from './kafka/suite.ts';
import { peersSuite } from './peers/suite.ts';
import { queuesSuite } from './queues.ts';
import { requestsSuite } from './requests/suite.ts';
import { steadySuite } from './steady/suite.ts';
import type { Suite } from './suite.ts';
import { visitorsSuite } from './visitors/suite.ts';

export const suites: readonly Suite[] = [
  headlineSuite,
  peersSuite,
  steadySuite,
  requestsSuite,
  kafkaSuite,
  queuesSuite,
  visitorsSuite,
  appsSuite,
  availabilitySuite,
];
