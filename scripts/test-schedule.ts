/**
 * Decides when each test file starts, and its time limit. There are three workers on any machine, so every run puts the same
 * load on its clusters. That keeps two cores busy, because many files spend part of their time waiting for timeouts.
 */
import { tierOf } from './test-selection.ts';

/** These limit recovery or response times, so they run first, one at a time, and with only one other file beside them. */
const timed = /^test\/(chaos\/|fleet\/hostile\.|backup\/disaster\.|liveness\/faults\.)/;
/** These run one at a time, because each keeps every core busy with installs and builds. */
const exclusive = /^test\/install\//;

/** The files in test/ start whole clusters. */
function isClusterTest(file: string): boolean {
  return file.startsWith('test/');
}

/** The limit only ends a hang. A long test can need minutes of CPU time, for which the others compete. */
export function timeoutMsOf(file: string): number {
  if (exclusive.test(file)) return 1_800_000;
  return tierOf(file) === 'default' ? 450_000 : 900_000;
}

/** Calls `run` once for each file, with a worker number from 0 to 2 that no other running file has. */
export async function runScheduled(
  files: readonly string[],
  run: (file: string, worker: number) => Promise<void>,
): Promise<void> {
  const first = files.filter((file) => timed.test(file));
  const serial = files.filter((file) => exclusive.test(file));
  const clusters = files.filter((file) => isClusterTest(file) && !timed.test(file) && !exclusive.test(file));
  const others = files.filter((file) => !isClusterTest(file));

  const drain = async (worker: number, ...queues: string[][]): Promise<void> => {
    for (const queue of queues)
      for (let file = queue.shift(); file !== undefined; file = queue.shift()) await run(file, worker);
  };
  const afterTimed = () => Promise.all([drain(0, serial, clusters, others), drain(2, clusters, others)]);
  await Promise.all([drain(0, first).then(afterTimed), drain(1, others, clusters)]);
}
