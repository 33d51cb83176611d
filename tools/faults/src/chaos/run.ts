/**
 * One run against a cluster of real processes: start it, apply load and faults, heal it, read everything and check the
 * results. The machine is always restored to its previous state.
 */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDomainError } from '@fleetmq/shared';
import { hangMs } from '../hang-limit.ts';
import { streamsOf } from '../random.ts';
import { brokerNode, Cluster, controllerNodes, gatewayNode } from './cluster.ts';
import { type Convergence, converge } from './convergence.ts';
import type { Fault } from './fault.ts';
import { runDrawnFaults, runListedFaults, type SeriesOptions } from './fault-series.ts';
import type { FaultKind } from './faults.ts';
import { faultKinds } from './faults.ts';
import { Findings } from './findings.ts';
import { judge, type Summary } from './judge.ts';
import { Leaders } from './leaders.ts';
import { Load } from './load.ts';
import { Measures } from './measures.ts';
import { Members } from './members.ts';
import { PrivateNetwork } from './network.ts';
import { Prober } from './prober.ts';
import { Recorder } from './recorder.ts';
import { inSlot, type Slot } from './slot.ts';

export interface ChaosOptions {
  /** Determines the faults and operations, but not their timing or outcomes. */
  readonly seed: number;
  /** 3 or 5. */
  readonly controllers: number;
  /** Length of the phase with faults. Ignored with `faults`. */
  readonly minutes: number;
  /** Runs these faults in order instead of random ones, without membership changes. */
  readonly faults?: readonly FaultKind[];
  /** The directory for `history.jsonl`, `summary.json` and, after a finding, the logs. It is created if needed. */
  readonly out: string;
  /** Caps the duration of a fault. By default, each lasts as long as planned (up to 30 s for a pause). */
  readonly lastsMaxMs?: number;
  readonly print: (line: string) => void;
  /** Ends the run early. The cluster is still healed and checked. */
  readonly signal?: AbortSignal;
}

const electionTimeoutMs = 1_000;
const exchangeEveryMs = 20_000;

export async function runChaos(options: ChaosOptions): Promise<Summary> {
  fs.mkdirSync(options.out, { recursive: true });
  const findings = new Findings(options.print);
  const run = await inSlot(findings, (slot) => runIn(slot, options, findings));
  options.print('judging');
  const summary = judge({ ...run, findings });
  fs.writeFileSync(path.join(options.out, 'summary.json'), `${JSON.stringify(summary, undefined, 2)}\n`);
  return summary;
}

async function runIn(slot: Slot, options: ChaosOptions, findings: Findings) {
  const { seed, controllers, out, print } = options;
  const startedMs = performance.now();
  const announce = (text: string): void =>
    print(`${((performance.now() - startedMs) / 1_000).toFixed(1).padStart(7)}  ${text}`);
  const random = streamsOf(seed);
  const measures = new Measures();
  const network = await PrivateNetwork.create(slot, [...controllerNodes(controllers), brokerNode, gatewayNode]);
  await using stack = new AsyncDisposableStack();
  const onUnexpectedEnd = (text: string): void => findings.add(text);
  const cluster = stack.use(await Cluster.start({ slot, network, controllers, electionTimeoutMs, onUnexpectedEnd }));
  stack.defer(() => keepLogs(cluster, findings, out));
  announce(`started ${controllers} controllers, a broker and a gateway`);
  const recorder = stack.use(new Recorder(path.join(out, 'history.jsonl')));
  const leaders = stack.use(new Leaders(cluster));
  const prober = stack.use(await Prober.start(cluster));
  const load = stack.use(new Load({ cluster, recorder, random, onBug: (text) => findings.add(text) }));
  load.start();
  const series = {
    cluster,
    network,
    leaders,
    prober,
    findings,
    measures,
    announce,
    state: { broken: new Set<Fault>(), begun: 0, mendedMs: performance.now() },
    lastsMaxMs: options.lastsMaxMs,
  };
  await breakThings(options, { ...series, random: random('faults') });
  announce('healing');
  await healAll(cluster, network);
  const healedMs = performance.now();
  const acknowledgment = await prober.nextAfter(healedMs, hangMs);
  if (acknowledgment === undefined) findings.add(`no change was acknowledged within ${hangMs} ms after healing`);
  await load.stop();
  await prober[Symbol.asyncDispose]();
  const found = await load.readAll();
  const convergence: Convergence = await converge(cluster, leaders);
  announce(`healed; all members agreed after ${convergence.tookMs.toFixed(0)} ms`);
  await leaders[Symbol.asyncDispose]();
  leaders.readLogs();
  const operations = recorder.operations();
  return {
    seed,
    controllers,
    operations,
    found,
    convergence,
    measures,
    terms: leaders.terms,
    tookMs: performance.now() - startedMs,
  };
}

/** Injects faults until the time is up or the listed faults have run. An error in the harness ends the run. */
async function breakThings(options: ChaosOptions, series: SeriesOptions): Promise<void> {
  const { faults, controllers, minutes, seed } = options;
  const ending = new AbortController();
  const { signal } = ending;
  options.signal?.addEventListener('abort', () => ending.abort(), { once: true });
  if (options.signal?.aborted === true) return;
  if (faults !== undefined) {
    await runListedFaults(series, faults, signal);
    return;
  }
  const timer = setTimeout(() => ending.abort(), minutes * 60_000);
  const random = streamsOf(seed);
  // Five controllers tolerate two concurrent faults.
  const drawn = Array.from({ length: controllers >= 5 ? 2 : 1 }, (_, number) => {
    return runDrawnFaults({ ...series, random: random(`faults ${number}`) }, faultKinds, signal);
  });
  try {
    await Promise.all([...drawn, exchangeMembers(series, random('members'), signal)]);
  } finally {
    clearTimeout(timer);
    ending.abort();
  }
}

/** Replaces members periodically. A replacement that does not complete is a finding. */
async function exchangeMembers(
  series: SeriesOptions,
  random: SeriesOptions['random'],
  signal: AbortSignal,
): Promise<void> {
  const { cluster, findings, announce } = series;
  await using members = new Members({ cluster, findings, random, announce });
  while (!signal.aborted) {
    await delay(exchangeEveryMs * (0.5 + random.next()), undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return;
    try {
      await members.exchange();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      findings.add(error.message);
      return;
    }
  }
}

async function healAll(cluster: Cluster, network: PrivateNetwork): Promise<void> {
  await network.healAll();
  for (const seat of cluster.seats) {
    if (!cluster.process(seat).isRunning) await cluster.start(seat);
  }
}

/** Saves the logs if there was a finding or FLEETMQ_KEEP_DATA is set. */
function keepLogs({ logFolder }: Cluster, findings: Findings, out: string): void {
  const isWanted = findings.all.length > 0 || process.env['FLEETMQ_KEEP_DATA'] !== undefined;
  if (isWanted) fs.cpSync(logFolder, path.join(out, 'logs'), { recursive: true });
}
