/**
 * Decides when each test file starts, and its time limit. There are three workers on any machine, so every run puts the same
 * load on its clusters. That keeps two cores busy, because many files spend part of their time waiting for timeouts.
 */
import { tierOf } from './test-selection.ts';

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

/** Starts the files in the given order, under the same rules as `runScheduled`, for as long as `hasTime` returns true. */
export async function runInOrder(
  files: readonly string[],
  run: (file: string, worker: number) => Promise<void>,
  hasTime: () => boolean,
): Promise<void> {
  const idleWorkers = [0, 1, 2];
  const running = new Map<string, Promise<void>>();
  const start = async (file: string, worker: number): Promise<void> => {
    await run(file, worker);
    running.delete(file);
    idleWorkers.push(worker);
  };
  for (const file of files) {
    while (!mayRunTogether([...running.keys(), file])) await Promise.race(running.values());
    if (!hasTime()) break;
    running.set(file, start(file, idleWorkers.pop() as number));
  }
  await Promise.all(running.values());
}

function mayRunTogether(files: readonly string[]): boolean {
  if (files.some((file) => alone.test(file))) return files.length === 1;
  const demanding = files.filter((file) => timed.test(file) || exclusive.test(file));
  return demanding.length <= 1 && files.length <= (files.some((file) => timed.test(file)) ? 2 : 3);
}

/** Calls `run` once for each file, with a worker number from 0 to 2 that no other running file has. */
export async function runScheduled(
  allFiles: readonly string[],
  run: (file: string, worker: number) => Promise<void>,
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
