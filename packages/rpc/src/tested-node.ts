/**
 * Decides whether this process may rely on undocumented behavior of Node: who else uses a buffer that Node has delivered, when
 * Node stops reading one that it was given, and the private state of sockets and streams. A minor release has changed such
 * behavior before, so any minor version that is not listed takes the plain path, which copies what it sends and leaves
 * Node's objects to the garbage collector. packages/rpc/README.md lists the differences, and says how to add a version.
 */
import type { Logger } from '@fleetmq/shared';

/** The releases on which the tests have run. Each stands for every patch release of its minor version. */
export const testedNodeVersions: readonly string[] = ['26.8.0', '26.15.1'];

export function isTestedVersion(version: string): boolean {
  return testedNodeVersions.some((tested) => minorOf(tested) === minorOf(version));
}

function minorOf(version: string): string {
  return version.split('.', 2).join('.');
}

/** Other runtimes report a Node version too, but have their own internals. */
export const isTestedNode: boolean =
  isTestedVersion(process.versions.node) && !['bun', 'deno', 'electron'].some((runtime) => runtime in process.versions);

let hasLogged = false;

/** Logs at most once, however many listeners the process opens. */
export function logPlainPath(logger: Logger): void {
  if (isTestedNode || hasLogged) return;
  hasLogged = true;
  logger.info(
    { nodeVersion: process.versions.node, testedNodeVersions },
    'using the plain data path, which needs more CPU time and memory, because this Node version is untested',
  );
}
