/** Runs `fleetmq import kafka` from the plan to the opened topics, and keeps the user informed. */
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { decompressStream, type UnstorableRecord } from '@fleetmq/kafka/internal';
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
import { type Finished, finishImport, SourceActive } from './finish.ts';
import { KafkaConnections, parseAddress } from './kafka-connections.ts';
import { KafkaSource } from './kafka-source.ts';
import { type Plan, type PlanOptions, planImport } from './plan.ts';
import { finalReport, formatReport, planReport, progressOf } from './report.ts';
import { persist, RunningImport } from './running-import.ts';
import { creationProblems, surveyImport } from './survey.ts';
import { ImportTarget } from './target.ts';

export interface RunOptions extends CommonOptions, PlanOptions {
  readonly follow?: boolean;
  readonly settle: number;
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
  await withClient(terminal, options, ({ admin }) =>
    copy(terminal, options, source, new ImportTarget(admin, terminal.interrupted)),
  );
}

async function copy(terminal: Terminal, options: RunOptions, source: KafkaSource, target: ImportTarget): Promise<void> {
  const plan = await prepare(terminal, options, source, target);
  if (options.dryRun) return;
  target.importId = plan.importId;
  const bar = await startProgress(terminal, options, barSteps);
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
  const running = new RunningImport({
    source,
    target,
    options,
    ports: { ...nodeTranscoding, decompressStream, checksum: nodeChecksum },
    signal: terminal.interrupted,
    stallMs: options.follow ? Number.POSITIVE_INFINITY : stallTimeouts * options.timeout,
    nowMs: Date.now,
    say: bar.say,
    onUnstorable,
  });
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
    finished = await (options.follow ? follow(terminal, options, running) : finishImport(running, options.settle));
  } catch (error) {
    if (!(await isFinishedElsewhere(running, error))) throw explain(error, terminal);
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
}

/** Prints the plan, and throws its first problem. */
async function prepare(
  terminal: Terminal,
  options: RunOptions,
  source: KafkaSource,
  target: ImportTarget,
): Promise<Plan> {
  const retries = {
    signal: terminal.interrupted,
    stallMs: options.timeout,
    say: (text: string) => void say(terminal, options, text),
  };
  try {
    // A wrong address or a wrong protocol should fail at once.
    await source.topics();
    const [plan, survey] = await persist(retries, async () => {
      const plan = await planImport(source, target, await source.topics(), options);
      return [plan, await surveyImport(source, target, plan, options)] as const;
    });
    const problems = [...plan.problems, ...survey.problems, ...(await creationProblems(target, plan))];
    if (options.dryRun) {
      const report = {
        ...planReport(plan, survey),
        acls: survey.acls,
        problems: problems.map(({ message }) => message),
        dryRun: true,
      };
      await printOne(terminal, options.output, report, () => formatReport(report));
      await sayIfDryRun(terminal, options);
    }
    if (problems[0] !== undefined) throw problems[0];
    if (options.dryRun) return plan;
    const isResumed = plan.topics.some(({ storedPartitionCount }) => storedPartitionCount > 0);
    for (const note of survey.notes) retries.say(`note: ${note}`);
    retries.say(`${isResumed ? 'resuming' : 'starting'} ${plan.importId} with ${countOf(plan.topics.length, 'topic')}`);
    return plan;
  } catch (error) {
    if (terminal.interrupted.aborted) throw new Cancelled('interrupted, so nothing was changed');
    if (!isTransient(error)) throw error;
    const advice =
      'check --bootstrap-server, the security settings in --command-config, and that this machine reaches every address in advertised.listeners';
    throw new CommandError({ ...describeFailure(error), advice });
  }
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
    (await target.admin.listTopics(target.bounds)).flatMap(({ name, importId }) => (importId === '' ? name : [])),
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
