/**
 * Writes and reads records on several targets, with a new client process for each run. Each round runs every case once,
 * so that drift affects them equally. Two uncounted runs first warm up the servers and size the case.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { DriverSpec } from './client/driver.ts';
import { ClientProcess } from './client-process.ts';
import { settleDisk } from './page-cache.ts';
import { say } from './say.ts';
import type { StartTarget, Target } from './targets/target.ts';
import type { Workload } from './workload.ts';

interface BenchCase {
  readonly name: string;
  readonly target: string;
  readonly workload: Workload;
  /** The case that this one's rates are divided by, round by round. */
  readonly baseline?: string;
}

export interface Stage {
  readonly targets: Readonly<Record<string, StartTarget>>;
  readonly cases: readonly BenchCase[];
}

interface MatrixOptions {
  readonly folder: string;
  readonly runs: number;
  /** Multiplies the length of a run. At 1, a run writes for about 1.5 s. */
  readonly scale: number;
  /** Called after each round. Returning true ends the stage early. */
  readonly isEnough: (results: readonly CaseResult[]) => boolean;
}

/** Records per second. */
interface Rates {
  readonly produce: number;
  readonly consume: number;
}

export interface CaseResult {
  readonly bench: BenchCase;
  readonly runs: Rates[];
}

const [produceSeconds, trialSeconds] = [1.5, 0.5];
/** Bytes and records of the longest run at scale 1. */
const [bytesMax, countMax] = [800e6, 4_000_000];
const countMin = 2_000;

let topics = 0;

export async function runStage(stage: Stage, { folder, runs, scale, isEnough }: MatrixOptions): Promise<CaseResult[]> {
  await using stack = new AsyncDisposableStack();
  const targets = new Map<string, Target>();
  for (const [name, start] of Object.entries(stage.targets)) {
    await mkdir(join(folder, name), { recursive: true });
    targets.set(name, stack.use(await start(join(folder, name))));
  }
  say('warm-up');
  const results: (CaseResult & { run(): Promise<Rates> })[] = [];
  for (const bench of stage.cases) {
    const run = (count: number): Promise<Rates> => runOnce(targets.get(bench.target) as Target, bench.workload, count);
    const most = Math.min(countMax, bytesMax / bench.workload.size) * scale;
    const cold = await run(most / 100);
    const warm = await run(Math.min(cold.produce * trialSeconds, most / 10));
    const count = Math.min(most, Math.max(cold.produce, warm.produce) * produceSeconds * scale);
    results.push({ bench, runs: [], run: () => run(count) });
  }
  for (let round = 1; round <= runs; round++) {
    say(`round ${round} of ${runs}`);
    for (const result of results) result.runs.push(await result.run());
    if (isEnough(results)) break;
  }
  return results;
}

async function runOnce({ entrances, dataFolder }: Target, workload: Workload, count: number): Promise<Rates> {
  await using client = await ClientProcess.open(entrances['direct']?.drivers[0] as DriverSpec);
  const measure = async (records: number): Promise<Rates> => {
    const job = { topic: `bulk-${++topics}`, workload, count: Math.ceil(Math.max(countMin, records)) };
    await client.createTopic(job.topic, workload);
    const rates = {
      produce: job.count / (await client.produce(job)),
      consume: job.count / (await client.consume(job)),
    };
    await client.deleteTopic(job.topic, workload);
    return rates;
  };
  // After half as many records, compiled code and memory use resemble a long-running program's.
  await measure(count / 2);
  const rates = await measure(count);
  await client.close();
  await settleDisk(dataFolder);
  return rates;
}
