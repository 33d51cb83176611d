/** Decides which offsets a group gets in FleetMQ, and says where it will behave differently or may repeat records. */
import { coordinatedIdFault, formatTopicPartition } from '@fleetmq/shared';
import { listOf } from '../output/words.ts';
import type { GroupOffset, SourceGroup } from './kafka-groups.ts';
import type { Extent } from './kafka-source.ts';

export interface GroupPlan {
  readonly groups: readonly { readonly groupId: string; readonly offsets: readonly GroupOffset[] }[];
  readonly notes: readonly string[];
}

export interface GroupFacts {
  /** By partition name. */
  readonly extents: ReadonlyMap<string, Extent | undefined>;
  /** The groups that FleetMQ has. */
  readonly existing: ReadonlySet<string>;
  /** Whether FleetMQ stores IDs of over 249 characters. */
}

const metadataMax = 4_096;

export function planGroups(all: readonly SourceGroup[], { extents, existing }: GroupFacts): GroupPlan {
  const findings: [what: string, subject: string][] = [];
  const offsetFor = (groupId: string, offset: GroupOffset): GroupOffset[] => {
    const partition = formatTopicPartition(offset.topic, offset.partition);
    const extent = extents.get(partition);
    if (extent === undefined) return [];
    const subject = `${groupId} in ${partition}`;
    // Such an offset would become valid as the log grows, and the group would then skip the records before it.
    if (offset.offset > extent.endOffset) findings.push(["offsets past the log's end are lowered to it", subject]);
    if (offset.offset < extent.startOffset)
      findings.push(["offsets below the log's start are kept, but Kafka has already deleted those records", subject]);
    const isLong = offset.metadata.length > metadataMax;
    if (isLong) findings.push([`commit metadata above ${metadataMax} characters is left out`, subject]);
    return [{ ...offset, offset: Math.min(offset.offset, extent.endOffset), metadata: isLong ? '' : offset.metadata }];
  };
  const groups = all.flatMap(({ groupId, hasMembers, offsets, isUnstable }) => {
    if (offsets.length === 0 && !isUnstable) return [];
    const fault = coordinatedIdFault(groupId);
    if (fault !== undefined) {
      findings.push(['groups with invalid IDs are left out', `${JSON.stringify(groupId)} (${fault})`]);
      return [];
    }
    if (hasMembers)
      findings.push(['groups that still have members in Kafka will repeat what those have not committed', groupId]);
    if (existing.has(groupId)) findings.push(['groups that exist here keep their offsets in other topics', groupId]);
    return { groupId, offsets: offsets.flatMap((offset) => offsetFor(groupId, offset)) };
  });
  const notes = [...Map.groupBy(findings, ([what]) => what)].map(
    ([what, each]) => `${what}: ${listOf(each.map(([, subject]) => subject))}`,
  );
  return { groups, notes };
}
