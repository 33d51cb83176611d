/**
 * Decides when each test file starts, and its time limit. There are three workers on any machine, so every run puts the same
 * load on its clusters. That keeps two cores busy, because many files spend part of their time waiting for timeouts.
 */
import { tierOf } from './test-selection.ts';

export const workerCount = 3;

/**
 * These limit recovery or response times, or run nine servers, so they run first, one at a time, and with only one other file beside them.
 */
const timed = /^test\/(chaos\/|data-path\/hostile\.|backup\/disaster\.|liveness\/faults\.|shop\/(cluster|growth)\.)/;
/** The rush saturates both cores, and its smaller server needs its share of them to collect garbage in time. */
const alone = /^test\/shop\/memory\./;
/** These run one at a time, because each keeps every core busy with installs and builds. */
const exclusive = /^test\/install\//;
/** The shop mostly waits for its events to pass, so it starts early, while there is other work for the CPU. */
const shop = /^test\/shop\//;

/** The files in test/ start whole clusters. */
function isClusterTest(file: string): boolean {
  return file.startsWith('test/');
}

/** The limit only ends a hang. A long test can need minutes of CPU time, for which the others compete. */
export function timeoutMsOf(file: string): number {
  if (exclusive.test(file) || shop.test(file)) return 1_800_000;
  return tierOf(file) === 'default' ? 450_000 : 900_000;
}

/** How many workers a file uses or keeps idle, and whether it is among the serial files, of which only one runs at a time. */
export function demandsOf(file: string): { readonly workers: number; readonly isSerial: boolean } {
  if (alone.test(file)) return { workers: workerCount, isSerial: true };
  if (timed.test(file)) return { workers: 2, isSerial: true };
  return { workers: 1, isSerial: exclusive.test(file) };
}

/** States the rules that `runScheduled` follows, for a run that chooses its own order. */
export function mayRunTogether(files: readonly string[]): boolean {
  const demands = files.map(demandsOf);
  const workers = demands.reduce((total, each) => total + each.workers, 0);
  return workers <= workerCount && demands.filter(({ isSerial }) => isSerial).length <= 1;
}

/** Calls `run` once for each file, with a worker number from 0 to 2 that no other running file has. */
export async function runScheduled(
  allFiles: readonly string[],
  run: (file: string, worker: number) => Promise<unknown>,
): Promise<void> {
  const files = allFiles.filter((file) => !alone.test(file));
  const last = allFiles.filter((file) => alone.test(file));
  const first = files.filter((file) => timed.test(file));
  const serial = files.filter((file) => exclusive.test(file));
  const clusters = files.filter((file) => isClusterTest(file) && !timed.test(file) && !exclusive.test(file));
  clusters.sort((left, right) => Number(shop.test(right)) - Number(shop.test(left)));
  const others = files.filter((file) => !isClusterTest(file));

  const drain = async (worker: number, ...queues: string[][]): Promise<void> => {
    for (const queue of queues)
      for (let file = queue.shift(); file !== undefined; file = queue.shift()) await run(file, worker);
  };
  const afterTimed = () => Promise.all([drain(0, serial, clusters, others), drain(2, clusters, others)]);
  await Promise.all([drain(0, first).then(afterTimed), drain(1, others, clusters)]);
  await drain(0, last);
}
