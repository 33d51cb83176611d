/**
 * A trial runs brokers as real processes under continuous produce and consume load, and breaks and heals something in
 * each round. After a round, the cluster must recover, and the disks are compared with what was acknowledged.
 * At the end, everything is read again and checked.
 *
 * The first finding ends the rounds, so that the evidence is still on the disks. The machine is always restored to its
 * previous state.
 */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { type Client, connect } from '@fleetmq/client/node';
import { type ErrorName, isDomainError } from '@fleetmq/shared';
import { Findings } from '../chaos/findings.ts';
import { inSlot, type Slot } from '../chaos/slot.ts';
import { RecordFile } from '../check/records/record-file.ts';
import { RecordRecorder } from '../check/records/recorder.ts';
import { hangMs } from '../hang-limit.ts';
import { Acknowledgments } from './acknowledgments.ts';
import { Audit } from './audit.ts';
import { readBrokerLogs } from './broker-logs.ts';
import type { TrialFleet } from './fleet.ts';
import { judge, type RoundResult, type TrialRun, type TrialSummary } from './judge.ts';
import { TrialLoad } from './load.ts';
import { makeTopics } from './topics.ts';
import { waitUntilWhole } from './wholeness.ts';

export interface TrialOptions {
  /** Determines the faults and their schedule, but not their outcomes. */
  readonly seed: number;
  /** Acknowledges writes without waiting for the disk, to show that a run can detect data loss. */
  readonly isUnsafe?: boolean;
  /** The directory for `history.jsonl`, `summary.json` and, after a finding, logs and data. It is created if needed. */
  readonly out: string;
  readonly print: (line: string) => void;
  /** Ends the run early. The completed rounds are still checked. */
  readonly signal?: AbortSignal;
}

export interface Trial<Fleet extends TrialFleet> {
  /** Whether to run the round with this number, counting from 1. */
  readonly hasNext: (number: number) => boolean;
  /** The error codes of log failures that injected disk faults may cause. Other failures are findings. */
  readonly excusedFailures: readonly ErrorName[];
  readonly startFleet: (slot: Slot, findings: Findings) => Promise<Fleet>;
  /** Injects and heals faults. Resolves with a description when every process is ready again. */
  readonly strike: (context: StrikeContext<Fleet>, number: number) => Promise<string>;
}

export interface StrikeContext<Fleet> {
  readonly fleet: Fleet;
  readonly findings: Findings;
  /** Counts a fault of this kind for the summary. */
  readonly noteFault: (kind: string) => void;
}

interface Context<Fleet extends TrialFleet> extends StrikeContext<Fleet> {
  readonly options: TrialOptions;
  readonly client: Client;
  readonly acknowledgments: Acknowledgments;
  readonly audit: Audit;
  readonly announce: (text: string) => void;
}

export async function runTrial<Fleet extends TrialFleet>(
  trial: Trial<Fleet>,
  options: TrialOptions,
): Promise<TrialSummary> {
  fs.mkdirSync(options.out, { recursive: true });
  const findings = new Findings(options.print);
  const run = await inSlot(findings, (slot) => runIn(slot, trial, options, findings));
  options.print('judging');
  const summary = judge(run);
  fs.writeFileSync(path.join(options.out, 'summary.json'), `${JSON.stringify(summary, undefined, 2)}\n`);
  return summary;
}

async function runIn<Fleet extends TrialFleet>(
  slot: Slot,
  trial: Trial<Fleet>,
  options: TrialOptions,
  findings: Findings,
): Promise<TrialRun> {
  const { seed, out, print } = options;
  const startedMs = performance.now();
  const announce = (text: string): void =>
    print(`${((performance.now() - startedMs) / 1_000).toFixed(1).padStart(7)}  ${text}`);
  const historyFile = path.join(out, 'history.jsonl');
  await using stack = new AsyncDisposableStack();
  const file = stack.use(new RecordFile(historyFile));
  const fleet = stack.use(await trial.startFleet(slot, findings));
  announce('started 3 controllers, 3 brokers and a gateway');
  const client = stack.use(await connect({ url: fleet.url, timeoutMs: hangMs }));
  const direct = stack.use(await connect({ brokers: fleet.brokerAddresses, timeoutMs: hangMs }));
  await makeTopics(client, options.isUnsafe === true);
  const acknowledgments = new Acknowledgments();
  const recorder = new RecordRecorder({ nowMs: () => performance.now(), write: (event) => file.write(event) });
  const onBug = (text: string): void => findings.add(text);
  const load = stack.use(new TrialLoad({ clients: [client, direct], recorder, acknowledgments, onBug }));
  const audit = new Audit({ fleet, client, acknowledgments, findings });
  const faults = new Map<string, number>();
  const noteFault = (kind: string): void => void faults.set(kind, (faults.get(kind) ?? 0) + 1);
  const context = { options, fleet, client, acknowledgments, findings, audit, announce, noteFault };
  stack.defer(() => keep(context));
  load.start();
  const rounds = await runRounds(trial, context);
  announce(`${rounds.length} rounds finished; reading everything`);
  recorder.healed();
  await load.stop();
  if (findings.all.length === 0) await audit.check('at the end');
  if (findings.all.length === 0) await audit.checkAll('at the end');
  await readAll(load, findings);
  const { records, bytes } = audit;
  return {
    seed,
    rounds,
    faults,
    findings,
    historyFile,
    compared: { records, bytes },
    logs: readBrokerLogs(fleet.logFolder, trial.excusedFailures),
    tookMs: performance.now() - startedMs,
  };
}

/** A read failure after all faults are healed is a finding. */
async function readAll(load: TrialLoad, findings: Findings): Promise<void> {
  try {
    await load.readAll();
  } catch (error) {
    if (!isDomainError(error)) throw error;
    findings.add(`not everything can be read: ${error.message}`);
  }
}

async function runRounds<Fleet extends TrialFleet>(
  trial: Trial<Fleet>,
  context: Context<Fleet>,
): Promise<readonly RoundResult[]> {
  const { options, findings, client, acknowledgments } = context;
  const results: RoundResult[] = [];
  const start = { client, acknowledgments, sinceMs: performance.now(), withinMs: hangMs };
  const { missing } = await waitUntilWhole(start);
  if (missing !== undefined) findings.add(`before the first round: ${missing}`);
  for (let number = 1; trial.hasNext(number); number++) {
    if (findings.all.length > 0 || options.signal?.aborted === true) break;
    results.push(await runRound(trial, context, number));
  }
  return results;
}

async function runRound<Fleet extends TrialFleet>(
  trial: Trial<Fleet>,
  context: Context<Fleet>,
  number: number,
): Promise<RoundResult> {
  const { client, acknowledgments, findings, audit, announce } = context;
  const startedMs = performance.now();
  const where = `in round ${number}`;
  const what = await trial.strike(context, number);
  const sinceMs = performance.now();
  const whole = await waitUntilWhole({ client, acknowledgments, sinceMs, withinMs: hangMs });
  const { missing, writableMs, wholeMs } = whole;
  const before = audit.records;
  if (missing !== undefined) findings.add(`${where}, after ${hangMs} ms: ${missing}`);
  else await audit.check(where);
  const ms = (value: number | undefined): string => (value === undefined ? 'never' : `after ${value.toFixed(0)} ms`);
  const compared = `${audit.records - before} records compared`;
  announce(`round ${number}: ${what}; writable ${ms(writableMs)}, in sync ${ms(wholeMs)}; ${compared}`);
  return { writableMs, wholeMs, tookMs: performance.now() - startedMs };
}

/** Saves the readable logs and data if there was a finding or FLEETMQ_KEEP_DATA is set. */
function keep({ fleet, findings, options }: Context<TrialFleet>): void {
  if (findings.all.length === 0 && process.env['FLEETMQ_KEEP_DATA'] === undefined) return;
  const folders = fleet.brokerIds.map((id) => {
    return [`broker-${id}`, path.join(fleet.diskFolder(id), 'partitions')] as const;
  });
  for (const [name, folder] of [['logs', fleet.logFolder] as const, ...folders]) {
    try {
      fs.cpSync(folder, path.join(options.out, name), { recursive: true });
    } catch (error) {
      options.print(`${folder} could not be kept: ${(error as Error).message}`);
    }
  }
}
