/** For FleetMQ's own packages. These names may change in any release. */
export { isTestedNode, testedNodeVersions } from './tested-node.ts';
