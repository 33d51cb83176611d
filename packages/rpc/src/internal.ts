/** For FleetMQ's own packages. These names may change in any release. */
export { isEndedByServer } from './server/server-ends.ts';
export { isTestedNode, testedNodeVersions } from './tested-node.ts';
