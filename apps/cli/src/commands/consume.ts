/**
 * `fleetmq consume`. It prints records until `--until`, `-n`, Ctrl-C or a closed pipe stops it. It requests the next batch only after
 * the previous one is fully written, so a slow reader slows it down, and a group never commits a record that was not written.
 */
import type { Client, Consumer, GroupConsumerOptions } from '@fleetmq/client';
import { formatTopicPartition, isDomainError } from '@fleetmq/shared';
import type { Position, parseEnd, Start } from '../arguments/parse.ts';
import { Cancelled, CommandError, describeFailure, UsageError } from '../failure.ts';
import { say, sayWhenIdle } from '../output/notices.ts';
import { countOf, formatPosition, listOf } from '../output/words.ts';
import { Decoding, type SchemaOption } from '../records/decoding.ts';
import { startsOfLast } from '../records/last-records.ts';
import { encoderOf, type PrintOptions, writeAll } from '../records/printing.ts';
import { type ConnectionOptions, ifAvailable, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { sayTieringProblems } from './tiering-notice.ts';

interface ConsumeOptions extends ConnectionOptions, SchemaOption, PrintOptions {
  readonly from?: Start;
  readonly until?: ReturnType<typeof parseEnd>;
  readonly count?: number;
  readonly partition?: readonly number[];
  readonly outOfRange: 'error' | 'earliest' | 'latest';
  readonly group?: string;
  readonly skipUnreadable?: boolean;
}

type MemberOptions = GroupConsumerOptions<never, never>;

export async function consume(terminal: Terminal, topic: string, options: ConsumeOptions): Promise<void> {
  checkCombination(topic, options);
  const { from, until, group, count: limit = Number.POSITIVE_INFINITY } = options;
  const encode = encoderOf(terminal, options);
  let count = 0;
  await withClient(terminal, options, async (client) => {
    if (group !== undefined && from !== undefined) await sayIfResuming(terminal, options, client, topic, group);
    await using consumer = await openConsumer(terminal, client, topic, options);
    if (limit === 0) return;
    const schema = options.schema !== false && options.raw !== true;
    await using decoding = new Decoding(terminal, client, { schema, isLive: until === undefined });
    using waiting = sayWhenIdle(terminal, options, () => describeWait(consumer, topic, options));
    using tiering = sayTieringProblems(terminal, options, client, consumer);
    try {
      for await (const { records } of consumer.batches()) {
        waiting.postpone();
        tiering.postpone();
        const taken = records.slice(0, limit - count);
        await writeAll(terminal, taken, await decoding.decode(taken), encode);
        count += taken.length;
        // A group member stops at the limit by itself. Leaving the loop here would leave its last batch uncommitted.
        if (count === limit && group === undefined) break;
      }
    } catch (error) {
      if (!terminal.interrupted.aborted || !isDomainError(error) || error.code !== 'CANCELLED') throw error;
      const advice = typeof until === 'number' ? untilEndHint : undefined;
      if (until !== undefined)
        throw new Cancelled(`interrupted after ${countOf(count, 'record')}, before --until`, advice);
    }
  });
  await say(terminal, options, countOf(count, 'record'));
}

/** Only a plain tail, which has neither a group nor an end, skips the existing records. */
function startOf({ from, until, count, group }: ConsumeOptions): Start {
  const isTail = group === undefined && until === undefined && count === undefined;
  return from ?? (isTail ? 'latest' : 'earliest');
}

const earliestHint = 'add --from earliest to read existing records';
const untilEndHint = '--until end stops after the records that exist now, but an offset waits for every partition';

function checkCombination(topic: string, { group, from, until, count }: ConsumeOptions): void {
  if (typeof from === typeof until && Number(from) > Number(until)) throw new UsageError('--from is after --until');
  const pattern = patternOf(topic);
  if (group === undefined) {
    if (pattern !== undefined) throw new UsageError(`${topic} is a pattern, which needs --group`);
  } else if (isRelative(from)) {
    throw new UsageError('--from -N cannot be used with --group');
  } else if (until !== undefined && (until !== 'end' || count !== undefined)) {
    throw new UsageError('with --group, stop with either --until end or --count');
  }
}

async function openConsumer(
  terminal: Terminal,
  client: Client,
  topic: string,
  options: ConsumeOptions,
): Promise<Consumer> {
  const { until, count, group, outOfRange, timeout } = options;
  const from = startOf(options);
  const onUnreadable: MemberOptions['onUnreadable'] = async (error) => {
    if (options.skipUnreadable !== true) {
      throw new CommandError({
        ...describeFailure(error),
        advice: 'add --skip-unreadable to continue past such batches',
      });
    }
    const range = `offsets ${error.offset} to ${error.resumeOffset - 1} of ${error.topic}-${error.partition}`;
    // Skipping loses records, so it is reported even with --quiet.
    await say(terminal, {}, `skipped unreadable ${range}: ${(error.cause as Error).message}`);
  };
  const common = { onUnreadable, outOfRange, signal: terminal.interrupted, unavailableTimeoutMs: timeout };
  if (group !== undefined) {
    const end = (count === undefined ? until : { count }) as MemberOptions['until'];
    const topics = patternOf(topic) ?? [topic];
    return client.consumer({
      ...common,
      ...(end !== undefined && { until: end }),
      group,
      topics,
      from: from as Position,
    });
  }
  const bounded = { ...common, ...(until !== undefined && { until }) };
  const partitions = options.partition?.map((partition) => ({ topic, partition }));
  if (!isRelative(from)) {
    return client.consumer({
      ...bounded,
      ...(partitions === undefined ? { topic } : { assignment: partitions }),
      from,
    });
  }
  const assignment = await startsOfLast(client, partitions ?? topic, from.back);
  return client.consumer({ ...bounded, assignment });
}

/** Committed offsets take precedence over `--from`, which surprises people. */
async function sayIfResuming(
  terminal: Terminal,
  options: ConsumeOptions,
  { admin }: Client,
  topic: string,
  group: string,
): Promise<void> {
  if (options.quiet === true) return;
  const described = await ifAvailable(options, (bounds) => admin.groups.describe(group, bounds));
  const names = described?.lags.map(({ topicPartition }) => topicPartition?.topic ?? '') ?? [];
  if (!names.some((name) => patternOf(topic)?.test(name) ?? name === topic)) return;
  await say(
    terminal,
    options,
    `group ${group} resumes from its committed offsets, not --from; fleetmq group seek moves them`,
  );
}

function describeWait(consumer: Consumer, topic: string, options: ConsumeOptions): string {
  const { group, until } = options;
  const from = startOf(options);
  const { assignment } = consumer;
  if (assignment.length === 0) {
    return group === undefined
      ? `waiting for the leaders of ${topic}`
      : `waiting for group ${group} to assign partitions`;
  }
  if (typeof until === 'number') {
    const behind = assignment.filter(({ partition }) => (consumer.position(topic, partition) ?? 0) < until);
    const names = behind.map(({ partition }) => formatTopicPartition(topic, partition));
    if (names.length > 0) return `waiting for ${listOf(names)} to reach offset ${until}; ${untilEndHint}`;
  }
  const since = from instanceof Date ? ` since ${formatPosition(from)}` : '';
  const hint = from === 'latest' && group === undefined ? `, or ${earliestHint}` : '';
  return `waiting for new records in ${topic}${since}; press Ctrl-C to stop${hint}`;
}

function isRelative(from: Start | undefined): from is { readonly back: number } {
  return typeof from === 'object' && 'back' in from;
}

/** The expression in `/payments-[a-z]+/`, or undefined for a topic name. */
function patternOf(topic: string): RegExp | undefined {
  const pattern = /^\/(.+)\/(i?)$/.exec(topic);
  if (pattern === null) return undefined;
  try {
    return new RegExp(pattern[1] as string, pattern[2]);
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
