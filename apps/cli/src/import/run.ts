/** Runs `fleetmq import kafka` from the plan to the opened topics, and keeps the user informed. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { decompressStream, type UnstorableRecord } from '@fleetmq/kafka';
import { nodeTranscoding } from '@fleetmq/kafka/node';
import { isDomainError } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/runtime/checksum';
import { Cancelled, CommandError, describeFailure } from '../failure.ts';
import { say } from '../output/notices.ts';
import { printOne } from '../output/print.ts';
import { startProgress } from '../output/progress.ts';
import { countOf } from '../output/words.ts';
import { type CommonOptions, sayIfDryRun, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import type { ClientConfig } from './client-config.ts';
import { isTransient, refusal } from './failures.ts';
import { type Finished, finishImport, finishWhenQuiet, SourceActive } from './finish.ts';
import { KafkaConnections, parseAddress } from './kafka-connections.ts';
import { GroupReader } from './kafka-groups.ts';
import { KafkaSource } from './kafka-source.ts';
import { copyLate, describeLate, withLateArrivals } from './late.ts';
import { type Plan, type PlanOptions, planImport } from './plan.ts';
import { finalReport, formatLate, formatReport, planReport, progressOf } from './report.ts';
import { type ImportContext, persist, RunningImport } from './running-import.ts';
import { estimateSpace } from './space.ts';
import { creationProblems, surveyImport } from './survey.ts';
import { ImportTarget } from './target.ts';

export interface RunOptions extends CommonOptions, PlanOptions {
  readonly follow?: boolean;
  readonly settle: number;
  readonly quietFor?: number;
  readonly appendLate?: boolean;
  readonly skipUnstorable?: boolean;
  readonly dryRun?: boolean;
}

const followPauseMs = 500;
const barSteps = 1_000;
const barMs = 200;
const progressLineMs = 10_000;
/** A broker's restart takes longer than a request may. */
const stallTimeouts = 4;
const resumeAdvice = 'run the same command again to resume the import, or add --abandon';

export async function runImport(
  terminal: Terminal,
  options: RunOptions,
  config: ClientConfig,
  servers: readonly string[],
): Promise<void> {
  using connections = new KafkaConnections(config, options.timeout, terminal.interrupted);
  const source = new KafkaSource(connections, servers.map(parseAddress));
  const skipped = new Set<string>();
  const onUnstorable = (partition: string, { message, offset }: UnstorableRecord): void => {
    if (!options.skipUnstorable)
      throw refusal(
        'UNSTORABLE_RECORD',
        `in ${partition}, ${message}`,
        'add --skip-unstorable to leave a gap at its offset',
      );
    // Even --quiet must not hide a loss.
    if (!skipped.has(`${partition}@${offset}`)) void say(terminal, {}, `skipped: in ${partition}, ${message}`);
    skipped.add(`${partition}@${offset}`);
  };
  await withClient(terminal, options, ({ admin }) => {
    const context: ImportContext = {
      source,
      target: new ImportTarget(admin, terminal.interrupted),
      groups: new GroupReader(source, options.group),
      options,
      ports: { ...nodeTranscoding, decompressStream, checksum: nodeChecksum },
      signal: terminal.interrupted,
      stallMs: options.follow ? Number.POSITIVE_INFINITY : stallTimeouts * options.timeout,
      isFollowing: options.follow === true || options.quietFor !== undefined,
      nowMs: Date.now,
      say: (text) => void say(terminal, options, text),
      onUnstorable,
    };
    return (options.appendLate ? appendLate : copy)(terminal, options, context, skipped);
  });
}

async function appendLate(
  terminal: Terminal,
  options: RunOptions,
  context: ImportContext,
  skipped: ReadonlySet<string>,
): Promise<void> {
  const { dryRun, quietFor } = options;
  await context.source.topics().catch((error: unknown) => {
    throw explainEarly(error, terminal);
  });
  const late = await copyLate(context, dryRun ? 'count' : 'append', quietFor).catch((error: unknown) => {
    const advice = 'run the same command again, which appends only the rest';
    if (terminal.interrupted.aborted) throw new Cancelled('interrupted', advice);
    if (!isDomainError(error) || error.code === 'UNAUTHORIZED') throw error;
    throw new CommandError({ ...describeFailure(error), advice: `correct the cause, then ${advice}` });
  });
  const { lateRecords, partitions, warnings, openTransactions } = late;
  const report = {
    state: 'finished',
    lateRecords,
    skippedRecords: skipped.size,
    partitions,
    warnings,
    ...(dryRun && { dryRun }),
  };
  await printOne(terminal, options.output, report, () => formatLate(partitions));
  for (const warning of warnings) await warn(terminal, warning);
  await say(terminal, options, dryRun ? describeLate(late) : `appended ${countOf(lateRecords, 'late record')}`);
  await sayIfDryRun(terminal, options);
  if (openTransactions !== undefined)
    throw refusal(
      'SOURCE_ACTIVE',
      `${openTransactions}, and nothing from there on can be copied yet`,
      'run this again once it has ended',
    );
}

/** Even --quiet must not hide a possible loss. */
function warn(terminal: Terminal, text: string): Promise<void> {
  return say(terminal, {}, `warning: ${text}`);
}

async function copy(
  terminal: Terminal,
  options: RunOptions,
  context: ImportContext,
  skipped: ReadonlySet<string>,
): Promise<void> {
  const plan = await prepare(terminal, options, { ...context, stallMs: options.timeout });
  if (options.dryRun) return;
  context.target.importId = plan.importId;
  const bar = await startProgress(terminal, options, barSteps);
  const running = new RunningImport({ ...context, say: bar.say });
  const showProgress = (): void => {
    const { share, text } = progressOf(running.partitions);
    if (terminal.isErrorTerminal) bar.update(Math.floor(share * barSteps), text);
    else bar.say(text);
  };
  const timer = setInterval(showProgress, terminal.isErrorTerminal ? barMs : progressLineMs);
  let finished: Finished | undefined;
  try {
    await running.add(plan.topics);
    await running.catchUp();
    finished = await finish(terminal, options, running);
  } catch (error) {
    if (!(await isFinishedElsewhere(running, error))) throw explain(error, terminal);
    // This command may have copied a record after the other's last look, which must not count as late.
    await running.open();
  } finally {
    clearInterval(timer);
    bar.stop();
  }
  if (finished === undefined) {
    await say(terminal, options, 'another command has finished the import');
    await printOne(terminal, options.output, { importId: plan.importId, state: 'finished' });
    return;
  }
  const report = finalReport(running, finished, skipped.size);
  await printOne(terminal, options.output, report, () => formatReport(report));
  const imported = `${countOf(report.topics.length, 'topic')} and ${countOf(report.groups.length, 'group')}`;
  const without = skipped.size > 0 ? `, without ${countOf(skipped.size, 'skipped record')}` : '';
  await say(terminal, options, `imported ${imported}${without}; counts and checksums match, and the topics are open`);
  if (finished.liveMembers === undefined) return;
  const remedy =
    'stop it, and run this again with --append-late to copy what it has written; --quiet-for would have waited';
  await warn(terminal, `${finished.liveMembers}, so an application is still running there: ${remedy}`);
}

/** Prints the plan, and throws its first problem. */
async function prepare(terminal: Terminal, options: RunOptions, context: ImportContext): Promise<Plan> {
  const { source, target } = context;
  try {
    // A wrong address or a wrong protocol should fail at once.
    await source.topics();
    const [plan, survey] = await persist(context, async () => {
      const plan = await planImport(source, target, await source.topics(), options);
      return [plan, await surveyImport(source, target, plan, options, context.groups)] as const;
    });
    const refusals = plan.problems.map((each) =>
      each.failure.code === 'TOPIC_ALREADY_EXISTS' ? withLateArrivals(context, each) : each,
    );
    const problems = [...(await Promise.all(refusals)), ...survey.problems, ...(await creationProblems(target, plan))];
    const isResumed = plan.topics.some(({ storedPartitionCount }) => storedPartitionCount > 0);
    // A resumed run may be the cutover, which the samples would delay.
    const needsEstimate = options.dryRun || (!isResumed && problems.length === 0);
    const space = needsEstimate ? await persist(context, () => estimateSpace(context, plan.topics, survey)) : undefined;
    const notes = [survey.notes, space?.summary ?? [], space?.warning ?? []].flat();
    if (options.dryRun) {
      const report = {
        ...planReport(plan, { ...survey, notes }),
        space: space && { neededBytes: space.neededBytes, availableBytes: space.availableBytes },
        acls: survey.acls,
        problems: problems.map(({ message }) => message),
        dryRun: true,
      };
      await printOne(terminal, options.output, report, () => formatReport(report));
      await sayIfDryRun(terminal, options);
    }
    if (problems[0] !== undefined) throw problems[0];
    if (options.dryRun) return plan;
    for (const note of notes) context.say(`note: ${note}`);
    context.say(`${isResumed ? 'resuming' : 'starting'} ${plan.importId} with ${countOf(plan.topics.length, 'topic')}`);
    return plan;
  } catch (error) {
    throw explainEarly(error, terminal);
  }
}

function explainEarly(error: unknown, { interrupted }: Terminal): unknown {
  if (interrupted.aborted) return new Cancelled('interrupted, so nothing was changed');
  if (!isTransient(error)) return error;
  const advice =
    'check --bootstrap-server, the security settings in --command-config, and that this machine reaches every address in advertised.listeners';
  return new CommandError({ ...describeFailure(error), advice });
}

function finish(terminal: Terminal, options: RunOptions, running: RunningImport): Promise<Finished> {
  const { quietFor, settle } = options;
  if (quietFor === undefined)
    return options.follow ? follow(terminal, options, running) : finishImport(running, settle);
  running.context.say('caught up, and following Kafka; to finish, stop its producers and consumers');
  return finishWhenQuiet(running, Math.max(quietFor, settle));
}

/** Copies until the user presses Enter and Kafka is idle, or until the import is no longer there. */
async function follow(terminal: Terminal, options: RunOptions, running: RunningImport): Promise<Finished> {
  const { say, signal } = running.context;
  const how = terminal.isInteractive ? 'press Enter' : 'run this command without --follow';
  say(`caught up, and following Kafka; to finish, stop its producers and consumers and ${how}`);
  let isRequested = false;
  using lines = terminal.isInteractive ? createInterface({ input: terminal.stdin, terminal: false }) : undefined;
  lines?.on('line', () => (isRequested = true));
  for (;;) {
    await sleep(followPauseMs, undefined, { signal });
    await running.assertClosed();
    await running.catchUp();
    if (!isRequested) continue;
    try {
      say('finishing');
      return await finishImport(running, options.settle);
    } catch (error) {
      if (!(error instanceof SourceActive)) throw error;
      say(`${error.message}; press Enter to try again`);
      isRequested = false;
    }
  }
}

async function isFinishedElsewhere({ context: { target }, topics }: RunningImport, error: unknown): Promise<boolean> {
  if (!isDomainError(error) || error.code !== 'TOPIC_NOT_FOUND') return false;
  if ((await target.closedTopics()).some(({ importId }) => importId === target.importId)) return false;
  const open = new Set(
    (await target.admin.topics.list(target.bounds)).flatMap(({ name, importId }) => (importId === '' ? name : [])),
  );
  return topics.size > 0 && [...topics.keys()].every((name) => open.has(name));
}

function explain(error: unknown, { interrupted }: Terminal): unknown {
  if (interrupted.aborted) return new Cancelled('interrupted, so the topics stay closed', resumeAdvice);
  if (!isDomainError(error) || error.code === 'UNAUTHORIZED') return error;
  const failure = describeFailure(error);
  if (error.code === 'TOPIC_NOT_FOUND')
    return new CommandError({
      ...failure,
      advice: 'the import was abandoned or its topic was deleted; run this again to copy it',
    });
  return new CommandError({ ...failure, advice: `correct the cause, then ${resumeAdvice}` });
}
