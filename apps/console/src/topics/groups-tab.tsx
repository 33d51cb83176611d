import { GroupTable, MissingGroups, useGroups } from '../groups/group-list.tsx';
import { useIsAllowed } from '../state/permissions.ts';
import { Card } from '../ui/layout.tsx';
import { Empty, Loaded, NoneVisible } from '../ui/states.tsx';

/** The groups that subscribe to a topic or have committed offsets in it. */
export function GroupsTab({ topic }: { topic: string }) {
  const groups = useGroups(topic);
  const none = useIsAllowed(['DESCRIBE', 'group', '*']) ? (
    <Empty icon="groups" title="No consumer group reads this topic" />
  ) : (
    <NoneVisible things="consumer groups of this topic" resource="them" />
  );
  return (
    <Card title="Consumer groups" aside="Lag in this topic">
      <MissingGroups missing={groups.missing} />
      <Loaded resource={groups}>{(rows) => <GroupTable rows={rows} empty={none} />}</Loaded>
    </Card>
  );
}
