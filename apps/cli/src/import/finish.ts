/**
 * Finishes an import: checks that Kafka has stopped changing, stores the latest settings and the groups' offsets, and opens
 * the topics.
 *
 * Invariant: the topics open only if every partition has been verified up to Kafka's end, and neither those ends nor the
 * groups' offsets have moved for the settling time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { assert, mapConcurrently } from '@fleetmq/shared';
import { CommandError, exitCode } from '../failure.ts';
import { listOf } from '../output/words.ts';
import { activityBetween, liveMembers, type Observation, untilQuiet } from './activity.ts';
import { concurrentCalls } from './copier.ts';
import { type GroupPlan, planGroups } from './group-rules.ts';
import { persist, type RunningImport } from './running-import.ts';
import { changedSettings, raisedRetention, settingsFor } from './settings.ts';
import type { StoredExtent } from './target.ts';

export interface Finished extends GroupPlan {
  /** By partition name. */
  readonly stored: ReadonlyMap<string, StoredExtent>;
  /** Describes the groups that still had members. */
  readonly liveMembers: string | undefined;
}

/** The copy is intact, and the import can be finished once Kafka is idle. */
export class SourceActive extends CommandError {
  constructor(activity: string) {
    super({
      exitCode: exitCode.failed,
      code: 'SOURCE_ACTIVE',
      message: `${activity}, so the topics stay closed`,
      advice: 'stop the producers and consumers, and run this again; --quiet-for keeps copying until they have stopped',
    });
  }
}

/** Rejects with SourceActive, which leaves the import as it is. Live members do not prevent it. */
export async function finishImport(running: RunningImport, settleMs: number): Promise<Finished> {
  let earlier = await observe(running);
  await sleep(settleMs, undefined, { signal: running.context.signal });
  let later = await observe(running);
  // A group that appears now may only have been missing from the listing, so it gets its own settling time.
  const known = new Set(earlier.groups.map(({ groupId }) => groupId));
  if (later.groups.some(({ groupId }) => !known.has(groupId))) {
    earlier = { ...earlier, groups: [...earlier.groups, ...later.groups.filter(({ groupId }) => !known.has(groupId))] };
    await sleep(settleMs, undefined, { signal: running.context.signal });
    later = await observe(running);
  }
  refuseIf(activityBetween(earlier, later));
  return await open(running, later, activityBetween);
}

/** Keeps copying until Kafka has been quiet for that long, and then finishes. */
export async function finishWhenQuiet(running: RunningImport, quietMs: number): Promise<Finished> {
  for (;;) {
    const quiet = await untilQuiet(() => observe(running), quietMs, running.context);
    try {
      return await open(running, quiet, (earlier, later) => liveMembers(later) ?? activityBetween(earlier, later));
    } catch (error) {
      if (!(error instanceof SourceActive)) throw error;
      running.context.say(error.message);
    }
  }
}

/** The groups come first, so that the logs' ends are as recent as possible, and no offset is ahead of them. */
async function observe(running: RunningImport): Promise<Observation> {
  const { context } = running;
  await running.assertClosed();
  const groups = await persist(context, async () => {
    // This refreshes the list of brokers, which a failure may have outdated.
    await context.source.topics();
    return await context.groups.read(new Set(running.topics.keys()));
  });
  await running.catchUp();
  return { groups, extents: new Map(running.partitions.map(({ name, extent }) => [name, extent])) };
}

async function open(
  running: RunningImport,
  idle: Observation,
  findActivity: typeof activityBetween,
): Promise<Finished> {
  const { context } = running;
  const { target } = context;
  await persist(context, () => running.checkCompacted());
  await running.catchUp();
  const confirmed = new Set(running.partitions);
  const stored = await persist(context, () => confirmAll(running));
  const settingNotes = await persist(context, () => updateSettings(running, stored));
  const existing = new Set((await target.admin.groups.list(target.bounds)).map(({ groupId }) => groupId));
  const plan = planGroups(idle.groups, { extents: idle.extents, existing });
  await mapConcurrently(plan.groups, concurrentCalls, ({ groupId, offsets }) =>
    persist(context, () => target.setOffsets(groupId, offsets)),
  );

  const last = await observe(running);
  refuseIf(findActivity(idle, last));
  // A topic that was copied again has lost the settings and offsets that were just stored.
  const replaced = running.partitions.filter((each) => !confirmed.has(each)).map(({ name }) => name);
  if (replaced.length > 0) throw new SourceActive(`Kafka has just compacted ${listOf(replaced)}`);
  for (const { name, isVerified } of running.partitions)
    assert(isVerified, `${name} must be verified up to Kafka's end before it opens`);
  await running.open();
  const notes = [...settingNotes, ...compactionNotes(running), ...plan.notes];
  return { stored, groups: plan.groups, notes, liveMembers: liveMembers(last) ?? liveMembers(idle) };
}

function refuseIf(activity: string | undefined): void {
  if (activity !== undefined) throw new SourceActive(activity);
}

function compactionNotes({ partitions }: RunningImport): string[] {
  const topics = new Set(partitions.filter(({ isThinned }) => isThinned).map(({ source }) => source.topic));
  if (topics.size === 0) return [];
  return [
    `records were verified as they arrived, and compaction may since have removed superseded ones: ${listOf([...topics])}`,
  ];
}

async function confirmAll(running: RunningImport): Promise<Map<string, StoredExtent>> {
  const entries = await mapConcurrently(running.partitions, concurrentCalls, async (copy) => {
    const stored = await copy.confirm();
    if (stored === undefined) throw new SourceActive(`another command has changed the copy of ${copy.name}`);
    return [copy.name, stored] as const;
  });
  return new Map(entries);
}

/** Returns a note for each setting that it changes. */
async function updateSettings(running: RunningImport, stored: Finished['stored']): Promise<string[]> {
  const { source, target } = running.context;
  const settings = await source.topicSettings([...running.topics.keys()]);
  const notes = await mapConcurrently([...running.topics], concurrentCalls, async ([name, { plan, partitions }]) => {
    const { config } = await target.admin.topics.describe(name, target.bounds);
    const current = new Map(config.map(({ name, value }) => [name, value]));
    const inKafka = settingsFor(settings.get(name) ?? [], plan.replicationFactor, current).config;
    const changed = changedSettings(current, inKafka);
    const extents = partitions.flatMap(({ name }) => stored.get(name) ?? []);
    const raised = raisedRetention(new Map([...current, ...Object.entries(changed)]), inKafka, extents);
    const set = { ...changed, ...raised };
    if (Object.keys(set).length > 0) await target.admin.topics.configure(name, { config: set, ...target.bounds });
    running.topics.set(name, { plan: { ...plan, config: { ...plan.config, ...set } }, partitions });
    return [
      ...Object.entries(changed).map(
        ([setting, value]) => `${name}: ${setting} was changed to ${value}, to follow Kafka`,
      ),
      ...Object.entries(raised).map(
        ([setting, value]) => `${name}: ${setting} was raised to ${value}, to keep what Kafka has`,
      ),
    ];
  });
  return notes.flat();
}
