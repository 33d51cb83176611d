/**
 * Runs a series of faults, chosen at random or from a list. Each is announced, measured and healed in turn.
 *
 * It measures the longest time without an acknowledged change after the leader is hit, and the recovery time after a
 * fault is healed. Changes must resume whenever a majority of the members is healthy. A leader that is hit during or soon
 * after another fault is counted separately, because connections may not have recovered yet.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { hangMs } from '../hang-limit.ts';
import { exponential } from '../random.ts';
import type { Seat } from './cluster.ts';
import { between, type Fault, type FaultContext } from './fault.ts';
import { beginFault, type FaultKind } from './faults.ts';
import { longestGap, type Measures } from './measures.ts';

export interface SeriesOptions extends FaultContext {
  readonly measures: Measures;
  readonly announce: (text: string) => void;
  /** Shared by all series of a run. */
  readonly state: SeriesState;
  /** Caps the duration of a fault. By default, each fault lasts as long as planned. */
  readonly lastsMaxMs?: number | undefined;
}

export interface SeriesState {
  /** The active faults. */
  readonly broken: Set<Fault>;
  /** The number of faults started so far. */
  begun: number;
  /** When a fault was last healed. */
  mendedMs: number;
}

/** Controllers detect a dead peer connection within four election timeouts. */
const settledAfterMs = 5_000;
/** Half of the faults follow after a random delay with this mean. The others wait for the cluster to settle. */
const soonMs = 1_000;
const calmMs = [5_000, 8_000] as const;

/** Runs random faults until the signal aborts, and heals the active fault before it returns. */
export async function runDrawnFaults(
  options: SeriesOptions,
  kinds: readonly FaultKind[],
  signal: AbortSignal,
): Promise<void> {
  const { random } = options;
  while (!signal.aborted) {
    const kind = kinds[Math.floor(random.next() * kinds.length)] as FaultKind;
    if (!(await runFault(options, kind, signal))) {
      await sleep(100, signal);
      continue;
    }
    const isSoon = random.next() < 0.5;
    await sleep(isSoon ? exponential(random, soonMs) : between(random, ...calmMs), signal);
  }
}

/** Runs the faults in order, waiting until each becomes possible. */
export async function runListedFaults(
  options: SeriesOptions,
  kinds: readonly FaultKind[],
  signal: AbortSignal,
): Promise<void> {
  for (const kind of kinds) {
    while (!signal.aborted && !(await runFault(options, kind, signal))) await sleep(100, signal);
  }
}

/** Returns false if the fault is currently impossible. */
async function runFault(options: SeriesOptions, kind: FaultKind, signal: AbortSignal): Promise<boolean> {
  const { announce, state, measures, prober, findings, lastsMaxMs = Number.POSITIVE_INFINITY } = options;
  const startedMs = performance.now();
  const isSettled = state.broken.size === 0 && startedMs - state.mendedMs > settledAfterMs;
  const fault = await beginFault(kind, options);
  if (fault === undefined) return false;
  announce(`${kind}: ${fault.text}`);
  measures.fired(kind);
  state.begun++;
  state.broken.add(fault);
  const isMeasured = fault.endsLeadership && hasMajority(options);
  await sleep(Math.min(fault.lastsMs, lastsMaxMs), signal);
  await fault.mend();
  state.broken.delete(fault);
  const mendedMs = performance.now();
  state.mendedMs = mendedMs;
  if (!hasMajority(options)) return true;
  const { begun } = state;
  const acknowledgment = await prober.nextAfter(mendedMs, hangMs);
  if (isMeasured) {
    const tookMs = longestGap(prober.answeredMs, { fromMs: startedMs, toMs: mendedMs });
    measures.outage(isSettled ? kind : 'two faults in a row', tookMs);
  }
  // Another series may have hit the leader meanwhile.
  if (state.begun !== begun) return true;
  if (acknowledgment === undefined)
    findings.add(`no change was acknowledged within ${hangMs} ms after ${kind} had ended`);
  else measures.recovered(acknowledgment.answeredMs - mendedMs);
  return true;
}

/** Whether a majority of the members is unaffected by faults. */
function hasMajority({ cluster, state }: SeriesOptions): boolean {
  const victims = new Set<Seat>([...state.broken].flatMap((fault) => fault.victims));
  const { members } = cluster;
  return members.filter((seat) => !victims.has(seat)).length > members.length / 2;
}

async function sleep(ms: number, signal: AbortSignal): Promise<void> {
  await delay(ms, undefined, { signal }).catch(() => undefined);
}
