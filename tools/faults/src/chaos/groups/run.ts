/**
 * One consumer group run: members in separate processes read a steady load. Each round kills, pauses, stops or adds one
 * or two members, and waits until the group is stable again. What they read and committed is checked at the end.
 */
import * as fs from 'node:fs';
import * as path from 'node:path';
import type { Random } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { hangMs } from '../../hang-limit.ts';
import { streamsOf } from '../../random.ts';
import { Findings } from '../findings.ts';
import { machineMs } from './diary.ts';
import { type MemberFaultContext, type MemberFaultKind, memberFaultKinds, strikeMembers } from './faults.ts';
import { type GroupSummary, judgeGroup } from './judge.ts';
import { SteadyLoad } from './load.ts';
import { GroupMembers } from './members.ts';
import { inputTopic, outputTopic } from './names.ts';
import { GroupObserver } from './observer.ts';

export interface GroupChaosOptions {
  readonly seed: number;
  /** No round starts after this time. Ignored if `faults` is set. */
  readonly minutes: number;
  /** Runs these faults, one per round, instead of random ones. */
  readonly faults?: readonly MemberFaultKind[];
  /** Default 12. */
  readonly members?: number;
  /** Default 120. */
  readonly partitions?: number;
  /** The session timeout, after which an unresponsive member is removed. Default 10 s. */
  readonly sessionMs?: number;
  /** Members write what they read to another topic, in transactions. */
  readonly isTransactional?: boolean;
  /** The directory for the event logs and the summary. */
  readonly out: string;
  readonly print: (line: string) => void;
  /** Ends the run after the current round. */
  readonly signal?: AbortSignal;
}

interface Context extends MemberFaultContext {
  readonly options: GroupChaosOptions;
  readonly findings: Findings;
  readonly observer: GroupObserver;
  readonly faults: Map<string, number>;
  readonly announce: (text: string) => void;
}

interface Pace {
  /** See `SteadyLoadOptions`. */
  readonly everyMs: number;
  readonly records: number;
  /** The number of records per partition to send before the first fault. */
  readonly leadRecords: number;
}

/** The lead records matter because a handover is measured only if the previous owner has read something. */
const pace: Pace = { everyMs: 250, records: 1, leadRecords: 8 };
/**
 * The same record rate in fewer requests, because two cores cannot handle both transactions and the usual request rate.
 * The warmup is longer because a transaction takes twice as long before the JIT has compiled its code.
 */
const transactionalPace: Pace = { everyMs: 1_000, records: 4, leadRecords: 120 };
/** All members start at once, on a machine that may be small. */
const startWithinMs = 180_000;
const transactionTimeoutMs = 5_000;
const doubleShare = 0.5;
const secondAfterMaxMs = 4_000;

export async function runGroupChaos(options: GroupChaosOptions): Promise<GroupSummary> {
  const { seed, out, print, members: count = 12, partitions = 120, sessionMs = 10_000 } = options;
  const isTransactional = options.isTransactional === true;
  const startedMs = machineMs();
  const announce = (text: string): void =>
    print(`${((machineMs() - startedMs) / 1_000).toFixed(1).padStart(7)}  ${text}`);
  const findings = new Findings(print);
  await using fleet = await startTestFleet({ flags: { broker: [`--groups.session-timeout-ms=${sessionMs}`] } });
  await makeTopics(fleet, partitions, isTransactional);
  const observer = new GroupObserver(fleet.client, partitions, findings);
  await using members = new GroupMembers({
    folder: emptyFolder(path.join(out, 'diaries')),
    isTransactional,
    transactionTimeoutMs,
    findings,
    entrances: [{ url: fleet.url }, { brokers: fleet.brokers }],
  });
  const { leadRecords, ...rhythm } = isTransactional ? transactionalPace : pace;
  const load = new SteadyLoad({ client: fleet.client, partitions, ...rhythm, findings });
  const faults = new Map<string, number>();
  const random = streamsOf(seed)('members');
  const context = { options, findings, observer, faults, announce, members, random, count, sessionMs };
  for (let index = 0; index < count; index++) members.start();
  await observer.untilAtRest(() => members.names, startWithinMs);
  announce(`${count} members share ${partitions} partitions`);
  load.start();
  const isSteady = (): boolean => load.acknowledgedMs.every(({ length }) => length >= leadRecords);
  await waitFor('every partition has records', isSteady, { timeoutMs: hangMs });
  const fromMs = machineMs();
  const rounds = await runRounds(context);
  await load.stop();
  announce(`${rounds} rounds finished; reading the remaining records`);
  const ends = load.acknowledgedMs.map(({ length }) => length);
  await observer.untilCommitted(ends, hangMs);
  await members.leaveAll();
  const summary = judgeGroup({
    seed,
    rounds,
    faults,
    findings,
    evidence: { lives: members.lives(), acknowledgedMs: load.acknowledgedMs, lapses: load.lapses, fromMs, sessionMs },
    committed: await observer.committed(),
    output: isTransactional ? await observer.output() : undefined,
    tookMs: machineMs() - startedMs,
  });
  fs.writeFileSync(path.join(out, 'summary.json'), `${JSON.stringify(summary, undefined, 2)}\n`);
  return summary;
}

async function makeTopics({ client }: TestFleet, partitions: number, isTransactional: boolean): Promise<void> {
  await client.admin.topics.create(inputTopic, { partitions, replicationFactor: 3 });
  if (!isTransactional) return;
  // Each partition that a transaction writes to costs as much as one that is read.
  await client.admin.topics.create(outputTopic, { partitions: 1, replicationFactor: 3 });
}

function emptyFolder(folder: string): string {
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  return folder;
}

/** Runs rounds, stopping at the first finding, and returns their number. */
async function runRounds(context: Context): Promise<number> {
  const { options, findings, observer, members, random, announce } = context;
  const deadlineMs = machineMs() + options.minutes * 60_000;
  const hasNext = (round: number): boolean =>
    options.faults === undefined ? machineMs() < deadlineMs : round <= options.faults.length;
  let rounds = 0;
  while (hasNext(rounds + 1) && findings.all.length === 0 && options.signal?.aborted !== true) {
    rounds++;
    const kind = options.faults?.[rounds - 1];
    const text = await strike(kind === undefined ? draw(random) : [kind], context);
    const tookMs = await observer.untilAtRest(() => members.names, hangMs);
    announce(`round ${rounds}: ${text}; stable after ${tookMs.toFixed(0)} ms`);
  }
  return rounds;
}

function draw(random: Random): readonly MemberFaultKind[] {
  const one = (): MemberFaultKind =>
    memberFaultKinds[Math.floor(random.next() * memberFaultKinds.length)] as MemberFaultKind;
  return random.next() < doubleShare ? [one(), one()] : [one()];
}

/** Resolves when all faults are over. */
async function strike(kinds: readonly MemberFaultKind[], context: Context): Promise<string> {
  const { faults, random } = context;
  const going: Promise<string>[] = [];
  for (const kind of kinds) {
    if (going.length > 0) await new Promise((resolve) => setTimeout(resolve, random.next() * secondAfterMaxMs));
    faults.set(kind, (faults.get(kind) ?? 0) + 1);
    going.push(strikeMembers(kind, context));
  }
  return (await Promise.all(going)).join(', and meanwhile ');
}
