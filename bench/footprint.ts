/**
 * The `footprint` suite: how long `fleetmq server` and `fleetmq dev` take to start, and the memory and CPU time that
 * they use when idle.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describeMachine, loadNow } from './machine.ts';
import { cpuSeconds, forgetChild, forgetPeak, peakMb, rememberChild } from './processes.ts';
import { say } from './say.ts';
import { median } from './statistics.ts';
import type { SuiteOptions } from './suite.ts';

const bin = join(import.meta.dirname, '../apps/cli/bin/fleetmq.mjs');
const idleMs = 3_000;
/** Compilation and garbage collection continue for a while after the start. */
const settleMs = 40_000;
const idleCpuMs = 30_000;
const commands = {
  server: ['server', '--listen.client.port=0', '--log.level=error', '--data.folder'],
  dev: ['dev', '--port=0', '--quiet', '--data'],
};
const figures = ['start, s', 'CPU time, s', 'memory, MB'] as const;
const idleFigure = 'idle CPU, % of a core';
type Sample = Record<(typeof figures)[number], number> & { [idleFigure]?: number };

export async function measureFootprint({ folder, runs }: SuiteOptions): Promise<void> {
  const samples = { server: [] as Sample[], dev: [] as Sample[] };
  // Round 0 fills Node's compile cache.
  for (let round = 0; round <= runs; round++) {
    for (const name of ['server', 'dev'] as const) {
      say(`round ${round} of ${runs}: ${name}`);
      const sample = await measure([...commands[name], join(folder, `${name}-${round}`)], round === runs);
      if (round > 0) samples[name].push(sample);
    }
  }
  const rows = ([...figures, idleFigure] as const).map((figure) => {
    const [server, dev] = [samples.server, samples.dev].map((each) =>
      median(each.flatMap((sample) => sample[figure] ?? [])),
    );
    const rounded = (value = Number.NaN): number => Number(value.toPrecision(3));
    return [figure, { server: rounded(server), dev: rounded(dev), ratio: rounded(Number(server) / Number(dev)) }];
  });
  console.log(
    `Medians of ${runs} rounds (idle CPU: the last round) on ${describeMachine()}; load average ${loadNow()}.`,
  );
  console.table(Object.fromEntries(rows));
}

/**
 * Starts the command on an empty directory. CPU time and resident memory are sums over its processes, after a pause.
 */
async function measure(args: readonly string[], withIdleCpu: boolean): Promise<Sample> {
  const startedMs = performance.now();
  const child = spawn(process.execPath, [bin, ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
  const parent = { pid: child.pid as number };
  rememberChild(parent);
  const exited = once(child, 'exit');
  await Promise.race([once(child.stdout, 'data'), exited]);
  if (child.exitCode !== null) throw new Error(`fleetmq ${args[0]} exited with code ${child.exitCode}`);
  const seconds = (performance.now() - startedMs) / 1_000;
  await delay(idleMs);
  const pids = readFileSync(`/proc/${parent.pid}/task/${parent.pid}/children`, 'utf8').match(/\d+/g) ?? [];
  const processes = [parent, ...pids.map((pid) => ({ pid: Number(pid) }))];
  processes.forEach(forgetPeak);
  const sum = (read: typeof peakMb): number => processes.reduce((total, each) => total + read(each), 0);
  const sample: Sample = { 'start, s': seconds, 'CPU time, s': sum(cpuSeconds), 'memory, MB': sum(peakMb) };
  if (withIdleCpu) {
    await delay(settleMs);
    const before = sum(cpuSeconds);
    await delay(idleCpuMs);
    sample[idleFigure] = (100 * (sum(cpuSeconds) - before)) / (idleCpuMs / 1_000);
  }
  child.kill('SIGTERM');
  await exited;
  forgetChild(parent);
  return sample;
}
