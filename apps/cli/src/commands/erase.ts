/** `fleetmq erase`. A topic that fails holds up no other, and the command keeps no state that a repeated run would need. */
import type { Client, EraseProgress, EraseResult, EraseSelector } from '@fleetmq/client';
import { chunksOf, type DomainError, isDomainError, receiptsTopic } from '@fleetmq/shared';
import { confirm, type DestructiveOptions } from '../confirm.ts';
import { readReceipts, writeReceipts } from '../erasure/receipts.ts';
import { describeReport, type Mode, reportOf, type TopicOutcome } from '../erasure/report.ts';
import { readSubjects } from '../erasure/subjects-file.ts';
import { Cancelled, CommandError, describeFailure, exitCode, type Failure, UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { printOne } from '../output/print.ts';
import { startProgress } from '../output/progress.ts';
import { listOf } from '../output/words.ts';
import { ifAvailable, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface EraseOptions extends DestructiveOptions {
  readonly subject?: readonly string[];
  readonly subjectsFile?: string;
  readonly key?: readonly string[];
  readonly keyPrefix?: readonly string[];
  readonly status?: boolean;
  readonly erasedAt?: Date;
}

interface Run {
  readonly terminal: Terminal;
  readonly options: EraseOptions;
  readonly client: Client;
  readonly mode: Mode;
  readonly anyOf: readonly EraseSelector[];
}

/** Without a terminal, progress is one line in this time. */
const progressLineMs = 10_000;
const namedMax = 10;
/** The limit of one search. */
const selectorsMax = 1_000;
const steps = { erase: eraseAndRemember, 'dry-run': search, status: searchWithStatus };

export async function erase(terminal: Terminal, names: readonly string[], options: EraseOptions): Promise<void> {
  const topics = [...new Set(names)];
  const anyOf = await selectorsOf(options);
  const mode = modeOf(options);
  const action = `permanently erase all that ${describeSelectors(anyOf)} in ${topics.join(', ')}`;
  for (const prefix of options.keyPrefix?.filter((each) => /[\p{L}\p{N}]$/u.test(each)) ?? [])
    await say(
      terminal,
      options,
      `warning: the prefix ${prefix} ends without a separator, so it also selects keys such as ${prefix}1`,
    );
  if (mode === 'erase') await confirm(terminal, options, { action, plain: {} });
  const outcomes: TopicOutcome[] = [];
  let firstFailure: Failure | undefined;
  await withClient(terminal, options, async (client) => {
    const run = { terminal, options, client, mode, anyOf };
    for (const topic of topics) {
      try {
        outcomes.push({ topic, ...(await steps[mode](run, topic)) });
      } catch (error) {
        if (terminal.interrupted.aborted) throw new Cancelled(`interrupted in ${topic}`, 'run the same command again');
        if (!isDomainError(error)) throw error;
        const failure = await explain(run, topic, error);
        firstFailure ??= failure;
        outcomes.push({
          topic,
          notErased: [failure.advice ? `${failure.message} (try: ${failure.advice})` : failure.message],
        });
      }
    }
  });
  const report = reportOf(mode, outcomes);
  const plain = { ...report, ...(mode === 'dry-run' && { dryRun: true }) };
  await printOne(terminal, options.output, plain, () => describeReport(mode, report));
  const incomplete = outcomes.filter(({ notErased }) => notErased.length > 0).map(({ topic }) => topic);
  if (incomplete.length === 0) return;
  throw new CommandError({
    exitCode: firstFailure?.exitCode ?? exitCode.failed,
    code: firstFailure?.code ?? 'INCOMPLETE',
    message: `not everything can be erased in ${listOf(incomplete)}`,
    advice: 'correct the causes that the output names, and run the same command again',
  });
}

function modeOf({ status, dryRun }: EraseOptions): Mode {
  if (status === true) return 'status';
  return dryRun === true ? 'dry-run' : 'erase';
}

async function selectorsOf(options: EraseOptions): Promise<EraseSelector[]> {
  const { subjectsFile } = options;
  const listed = subjectsFile === undefined ? [] : await readSubjects(subjectsFile);
  const selectors = [
    ...[...(options.subject ?? []), ...listed].map((subject) => ({ subject })),
    ...(options.key ?? []).map((key) => ({ key })),
    ...(options.keyPrefix ?? []).map((keyPrefix) => ({ keyPrefix })),
  ];
  if (selectors.length > 0) return selectors;
  throw new UsageError(
    subjectsFile === undefined ? 'give --subject, --key or --key-prefix' : `${subjectsFile} has no IDs`,
  );
}

function describeSelectors(selectors: readonly EraseSelector[]): string {
  const named = selectors.slice(0, namedMax).map(describeSelector).join(' or ');
  return selectors.length > namedMax ? `${named}, or matches one of ${selectors.length - namedMax} more,` : named;
}

function describeSelector(selector: EraseSelector): string {
  if ('subject' in selector) return `was written by ${JSON.stringify(selector.subject)}`;
  if ('key' in selector) return `has the key ${JSON.stringify(selector.key)}`;
  return `has the key prefix ${JSON.stringify(selector.keyPrefix)}`;
}

/** The dates are those of the last search, which has finished last. */
async function search(run: Run, topic: string): Promise<EraseResult> {
  const results: EraseResult[] = [];
  for (const anyOf of chunksOf(run.anyOf, selectorsMax)) results.push(await searchOnce({ ...run, anyOf }, topic));
  const count = results.reduce((sum, each) => sum + each.count, 0);
  const chunkCount = results.reduce((sum, each) => sum + (each.chunkCount ?? 0), 0);
  const notErased = [...new Set(results.flatMap((each) => each.notErased))];
  return { ...(results.at(-1) as EraseResult), count, ...(chunkCount > 0 && { chunkCount }), notErased };
}

async function searchOnce({ terminal, options, client, mode, anyOf }: Run, topic: string): Promise<EraseResult> {
  const progress = await startProgress(terminal, options, 100);
  let lineAtMs = performance.now() + progressLineMs;
  const onProgress = ({ count, fraction }: EraseProgress): void => {
    progress.update(100 * fraction, `${topic}: ${count} found`);
    if (terminal.isErrorTerminal || performance.now() < lineAtMs) return;
    lineAtMs = performance.now() + progressLineMs;
    progress.say(`${topic}: ${Math.floor(100 * fraction)}% searched, ${count} found`);
  };
  try {
    return await client.admin.erase(topic, {
      anyOf,
      dryRun: mode !== 'erase',
      onProgress,
      signal: terminal.interrupted,
    });
  } finally {
    progress.stop();
  }
}

async function eraseAndRemember(run: Run, topic: string): Promise<EraseResult> {
  const { terminal, options, client, anyOf } = run;
  const result = await search(run, topic);
  const flag = `--erased-at ${new Date(result.erasedAtMs).toISOString()}`;
  await ifAvailable(
    options,
    () => writeReceipts(client, topic, anyOf, result.erasedAtMs),
    ({ message }) =>
      void say(
        terminal,
        {},
        `--status will need ${flag} for ${topic}, because ${receiptsTopic} cannot be written: ${message}`,
      ),
  );
  return result;
}

async function searchWithStatus(run: Run, topic: string): Promise<EraseResult> {
  const { terminal, options, client, anyOf } = run;
  const result = await search(run, topic);
  const count = result.count + (result.chunkCount ?? 0);
  if (count > 0) return { ...result, count, holders: [] };
  let reason = 'this command has not erased this data there';
  const receiptMs = await ifAvailable(
    options,
    () => readReceipts(client, topic, anyOf),
    ({ code, message }) => {
      if (code !== 'TOPIC_NOT_FOUND') reason = message;
    },
  );
  const erasedAtMs = Math.max(receiptMs ?? 0, options.erasedAt?.getTime() ?? 0);
  if (erasedAtMs > 0) return { ...result, ...(await client.admin.erasureStatus(topic, { erasedAtMs })) };
  const text = `the dates for ${topic} count from now, because ${reason}: if you know when it was erased, give --erased-at`;
  await say(terminal, options, text);
  return result;
}

async function explain({ options, client, mode }: Run, topic: string, error: DomainError): Promise<Failure> {
  const failure = describeFailure(error);
  if (error.code === 'TOPIC_NOT_FOUND') {
    const ifDeleted = '; to follow the data of a deleted topic, create it again with erasable=true, and erase it once';
    return { ...failure, advice: `fleetmq topic list${mode === 'status' ? ifDeleted : ''}` };
  }
  if (error.code !== 'INVALID_CONFIG') return failure;
  const described = await ifAvailable(options, (bounds) => client.admin.topics.describe(topic, bounds));
  const isTiered = described?.config.some(({ name, value }) => name === 'remote.storage.enable' && value === 'true');
  if (isTiered)
    return { ...failure, message: 'a tiered topic keeps its records until retention deletes them', advice: undefined };
  return { ...failure, advice: `fleetmq topic alter ${topic} --config erasable=true` };
}
