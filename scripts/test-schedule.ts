/**
 * Decides when each test file starts. Two files always run. Up to two more start while CPUs are idle, because many files
 * spend their time waiting for timeouts. More files on a busy machine would not finish sooner: a cluster uses CPU time for as
 * long as it runs.
 */
import { availableParallelism, cpus, getPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

/** These limit recovery or response times, so they run first, one at a time, and no extra file starts beside them. */
const timed = /^test\/(chaos\/|fleet\/hostile\.|backup\/disaster\.)/;
/** These run one at a time, because they share build outputs or toolchain caches. */
const exclusive = /^test\/(examples|foreign|install)\//;
/** These start early, so that the run does not end with one long file and an idle CPU. */
const long = /^test\/(console|deploy|docs|releases)\/|^test\/fleet\/(kill|rolling-restart)\./;

const SAMPLE_MS = 1_000;
const IDLE_CPUS_MIN = 0.5;

/** The files in test/ start whole clusters. */
export function isClusterTest(file: string): boolean {
  return file.startsWith('test/');
}

/** Calls `run` once for each file, with a worker number from 0 to 3 that no other running file has. */
export async function runScheduled(
  files: readonly string[],
  run: (file: string, worker: number) => Promise<void>,
  hasIdleCpu: () => Promise<boolean> = sampleIdleCpu,
): Promise<void> {
  const serial = files.filter((file) => exclusive.test(file));
  const clusters = files
    .filter((file) => isClusterTest(file) && !timed.test(file) && !exclusive.test(file))
    .sort((left, right) => Number(long.test(right)) - Number(long.test(left)));
  const others = files.filter((file) => !isClusterTest(file));

  const drain = async (worker: number, ...queues: string[][]): Promise<void> => {
    for (const queue of queues)
      for (let file = queue.shift(); file !== undefined; file = queue.shift()) await run(file, worker);
  };
  // The extra workers take turns, so that one idle period starts one file.
  let sample = Promise.resolve(false);
  const drainWhenIdle = async (worker: number, queue: string[]): Promise<void> => {
    while (queue.length > 0) {
      sample = sample.then(hasIdleCpu);
      const file = (await sample) ? queue.shift() : undefined;
      if (file !== undefined) await run(file, worker);
    }
  };
  const first = files.filter((file) => timed.test(file));
  const afterTimed = () =>
    Promise.all([drain(0, serial, clusters, others), drainWhenIdle(2, clusters), drainWhenIdle(3, others)]);
  await Promise.all([drain(0, first).then(afterTimed), drain(1, others, clusters)]);
}

async function sampleIdleCpu(): Promise<boolean> {
  const [startedMs, busyBeforeMs] = [performance.now(), busyMs()];
  await sleep(SAMPLE_MS);
  const busyCpus = (busyMs() - busyBeforeMs) / (performance.now() - startedMs);
  return availableParallelism() - busyCpus >= IDLE_CPUS_MIN;
}

/** Niced processes, such as the simulator in CI, yield to the tests and do not count, unless the tests are niced too. */
function busyMs(): number {
  const isNiced = getPriority() > 0;
  return cpus().reduce((sum, { times }) => sum + times.user + times.sys + times.irq + (isNiced ? times.nice : 0), 0);
}
