/** Decides whether the background work that the `ten-minutes` case promises really happened during its load. */

export interface Evidence {
  /** Each partition's earliest offset when the late group started, and when the load ended. */
  readonly midwayStarts: readonly number[];
  readonly finalStarts: readonly number[];
  /** How far the backup was behind when the load ended, in the case's minutes. Undefined if it never completed. */
  readonly backupLagMinutes: number | undefined;
  /** How many records the backup has, and how many the topic still has. */
  readonly backedUpRecords: number;
  readonly retainedRecords: number;
}

const backupLagMinutesMax = 1;

/**
 * Returns what did not happen. Retention deletes whole segments, and cannot delete one that is still being written to,
 * so an earliest offset that advances proves both a roll and a deletion.
 */
export function omissionsIn(evidence: Evidence): string[] {
  const { midwayStarts, finalStarts, backupLagMinutes, backedUpRecords, retainedRecords } = evidence;
  const omissions: string[] = [];
  const idle = {
    before: midwayStarts.filter((start) => start === 0),
    after: midwayStarts.filter((start, partition) => (finalStarts[partition] ?? 0) <= start),
  };
  for (const [when, { length }] of Object.entries(idle))
    if (length > 0) omissions.push(`${length} partitions rolled and deleted no segment ${when} the late group started`);
  if (backupLagMinutes === undefined) omissions.push('the backup never completed');
  else if (backupLagMinutes > backupLagMinutesMax)
    omissions.push(`the backup was ${backupLagMinutes.toFixed(1)} minutes behind`);
  if (backedUpRecords < retainedRecords)
    omissions.push(`the backup has ${backedUpRecords} of the topic's ${retainedRecords} records`);
  return omissions;
}
