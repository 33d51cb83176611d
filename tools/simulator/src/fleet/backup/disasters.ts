/**
 * Restores the copies of the store that a run has kept, after that run, when the outcome of every transaction is known.
 * Each copy is verified, and then planned and read with the production code, up to its end and to seeded earlier times.
 * One of those restores is repeated in a second cluster.
 */
import { timestampMs } from '@bufbuild/protobuf/wkt';
import {
  Archive,
  type ClusterBackup,
  listBackups,
  neverComplete,
  type PointName,
  planRestore,
  rangeFromProto,
  readRanges,
  verifyBackup,
} from '@fleetmq/broker/sim';
import { MetadataImage } from '@fleetmq/metadata';
import type { Random } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { oneOf } from '../operations.ts';
import { type FleetWorld, partitionName } from '../world.ts';
import { type Frame, framesOf } from './ledger.ts';
import { type Expectation, type Restored, type RestoredLog, RestoreJudge } from './restored.ts';
import { type RestoreOptions, type RestoreOrder, restoreInCluster } from './second-cluster.ts';
import { storeOf } from './store.ts';
import { type BackupWatch, type Disaster, verifies } from './watch.ts';

const { signal } = new AbortController();

export async function restoreDisasters(world: FleetWorld, watch: BackupWatch, options: RestoreOptions): Promise<void> {
  const random = world.random('restores');
  const judge = new RestoreJudge(world, watch.ledger);
  const rehearsed: { readonly order: RestoreOrder; readonly expected: Expectation }[] = [];
  for (const disaster of watch.disasters) {
    const [backup] = await listBackups(new Archive(storeOf(disaster.objects), '', nodeChecksum), signal);
    if (backup === undefined) continue;
    for await (const { problems } of verifyBackup(backup, signal)) {
      if (problems[0] !== undefined) world.fail('safety', verifies, `at ${disaster.atMs}: ${JSON.stringify(problems)}`);
    }
    for (const timeMs of timesOf(backup, disaster, watch, random)) {
      const restored = await rehearse(backup, timeMs, random);
      const expected = await expectationOf(world, watch, { backup, disaster, timeMs, restored });
      judge.judge(restored, expected);
      if (timeMs === undefined && !isOvertaken(backup, disaster, watch)) {
        // Idle rounds advance the backup time without a point, so it can be later than the plan's.
        const name = `${expected.name}, reported as ${disaster.reportedMs}`;
        judge.judge(restored, {
          name,
          committedMs: disaster.reportedMs - 3 * watch.ledger.skewMs,
          deletedMs: disaster.atMs,
        });
      }
      if (world.failure !== undefined) return;
      rehearsed.push({ order: { ...disaster, clusterId: backup.archive.clusterId, timeMs }, expected });
    }
  }
  if (rehearsed.length === 0) return;
  const { order, expected } = oneOf(random, rehearsed);
  const restored = await restoreInCluster(world, order, options);
  if (restored !== undefined) judge.judge(restored, { ...expected, name: `${expected.name}, in a second cluster` });
}

/**
 * Undefined stands for the end of the backup. Times just after a point or at a commit marker are the likeliest to split
 * a transaction.
 */
function timesOf(
  { history, newest }: ClusterBackup,
  { reportedMs, atMs }: Disaster,
  { ledger }: BackupWatch,
  random: Random,
): (number | undefined)[] {
  const [firstMs, lastMs] = [history.firstMs, Math.min(newest.timeMs, atMs)];
  const markers = [...ledger.logs.values()]
    .flatMap(({ frames }) => frames)
    .flatMap(({ marker, appendTimeMs }) => (marker === 'commit' ? [appendTimeMs] : []))
    .filter((timeMs) => timeMs >= firstMs && timeMs <= lastMs);
  const times = [Math.floor(firstMs + random.next() * (lastMs - firstMs))];
  if (history.points.length > 1) times.push(oneOf(random, history.points).timeMs + 1);
  if (markers.length > 0) times.push(oneOf(random, markers));
  if (!newest.isComplete) times.push(reportedMs);
  return [undefined, ...times.filter((timeMs) => timeMs >= firstMs)];
}

/** A deposed coordinator may report a point that its successor's first one does not continue. */
function isOvertaken({ history, newest }: ClusterBackup, { reportedMs }: Disaster, { points }: BackupWatch): boolean {
  return (
    history.previous(newest)?.term !== newest.term &&
    points.some((point) => point.timeMs > newest.timeMs && point.timeMs <= reportedMs && !history.includes(point))
  );
}

/** Reads what the leaders would append, and ends the open transactions as the plan says. */
export async function rehearse(backup: ClusterBackup, timeMs: number | undefined, random: Random): Promise<Restored> {
  const { archive } = backup;
  const request = { clusterId: archive.clusterId, topic: '', newName: '', replicationFactor: 0, config: new Map() };
  const options = { own: archive, image: new MetadataImage(), random, nowMs: 0, signal };
  const plan = await planRestore({ ...request, timeMs }, options);
  const logs = new Map<string, RestoredLog>();
  for (const { topic, ranges } of plan.topics) {
    for (const range of ranges.map(rangeFromProto)) {
      const frames: Frame[] = [];
      for await (const event of readRanges([range], { ...backup, signal })) {
        if (event.missing === undefined) frames.push(...framesOf(event.frames));
      }
      for (const last of new Map(frames.map((frame) => [frame.producerId, frame])).values()) {
        if (last.transaction === undefined) continue;
        const marker = plan.committed.includes(last.transaction) ? 'commit' : 'abort';
        frames.push({ ...last, marker, transaction: undefined, records: [] });
      }
      logs.set(partitionName({ ...range, topic: topic?.state?.name ?? '' }), {
        startOffset: range.startOffset,
        frames,
      });
    }
  }
  const offsets = new Map(plan.offsets.map((each) => [`${each.groupId} ${partitionName(each)}`, Number(each.offset)]));
  return { plan, logs, offsets };
}

/** Returns undefined if the store has no backup of this cluster. */
export async function rehearseNewest(
  objects: Map<string, Uint8Array>,
  clusterId: string,
  random: Random,
): Promise<Restored | undefined> {
  const archive = new Archive(storeOf(objects), clusterId, nodeChecksum);
  const backup = (await listBackups(archive, signal)).find(({ isOwn }) => isOwn);
  return backup && (await rehearse(backup, undefined, random));
}

interface Rehearsal {
  readonly backup: ClusterBackup;
  readonly disaster: Disaster;
  readonly timeMs: number | undefined;
  readonly restored: Restored;
}

/** Checks the plan's problems, and returns what its time promises. */
async function expectationOf(
  { counts, fail, seed }: FleetWorld,
  { ledger: { skewMs }, points }: BackupWatch,
  { backup: { archive, history }, disaster, timeMs, restored }: Rehearsal,
): Promise<Expectation> {
  const name = `after a disaster at ${Math.floor(disaster.atMs)}, the restore to ${timeMs ?? 'the end'}`;
  const { time, problems = [] } = restored.plan.summary ?? {};
  const planMs = time === undefined ? 0 : timestampMs(time);
  const earlier = history.points.filter((point) => point.timeMs < (timeMs ?? Number.POSITIVE_INFINITY));
  const { point: next, before } = history.at(timeMs ?? Number.POSITIVE_INFINITY, 0);
  counts.add(
    `restores: ${problems.length > 0 ? 'with problems' : `to ${timeMs === undefined ? 'the end' : 'a time'}`}`,
  );
  if (problems.length > 0 && next.isComplete && !(timeMs && (await hasBreak(archive, before, next)))) {
    fail(
      'safety',
      'the plan of a complete point has no problems',
      `${name}: ${problems.map(({ topic, reason }) => `${topic}: ${reason}`)}`,
    );
  }
  // Between two points a log is cut by its append times, which are days ahead after a jump of its leader's clock.
  const isUncertain =
    planMs > disaster.atMs + skewMs || (timeMs !== undefined && seed.fleetFaults.includes('clock-jump'));
  const certain = earlier.findLast((point) => point.isComplete && point.timeMs <= disaster.atMs);
  const stored = points.find(({ term, round }) => term === next.term && round === next.round);
  return {
    name,
    committedMs: (isUncertain ? (certain?.timeMs ?? 0) : planMs) - skewMs,
    deletedMs: stored?.storedAtMs ?? 0,
  };
}

/** Whether a series with records ends between the points, so that the earlier one must be used for its partition. */
async function hasBreak(archive: Archive, before: PointName | undefined, after: PointName): Promise<boolean> {
  const [earlier, later] = [await archive.readPoint(before ?? after, signal), await archive.readPoint(after, signal)];
  return [...earlier.positions].some(([key, { series, behindSinceMs, endOffset }]) => {
    return (endOffset > 0 || behindSinceMs !== neverComplete) && later.positions.get(key)?.series !== series;
  });
}
