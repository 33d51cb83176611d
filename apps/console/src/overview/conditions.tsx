/** Shows the conditions that the cluster reports. It judges nothing itself. */
import type { Condition } from '@fleetmq/client/web';
import { formatCount, formatTime } from '../format.ts';
import { isGatewayLost } from '../state/connection.ts';
import { useResource } from '../state/resource.ts';
import { href } from '../state/route.ts';
import { Icon } from '../ui/icon.tsx';
import { Badge } from '../ui/layout.tsx';
import { asSentence, healthOfConditions } from './health.ts';

const shownMax = 20;
const screens: Readonly<Record<string, string>> = { topic: 'topics', queue: 'queues', group: 'groups' };

/** `seesCluster` is false for a user who is shown only the conditions of some topics, queues and groups. */
export function Conditions({ seesCluster }: { seesCluster: boolean }) {
  const { value, error } = useResource('conditions', ({ admin }, signal) =>
    admin.conditions({ signal, timeoutMs: 8_000 }),
  );
  const isUnknown = isGatewayLost.use() || error !== undefined;
  const conditions = isUnknown ? undefined : value;
  if ((!isUnknown && conditions === undefined) || (!seesCluster && !conditions?.length)) return null;
  const { tone, sentence } = healthOfConditions(conditions, seesCluster);
  return (
    <>
      <p class={`health ${tone}`} role="status">
        <Icon name={tone === 'good' ? 'check' : 'alert'} />
        {sentence}
      </p>
      {conditions !== undefined && conditions.length > 0 && (
        <ul class="conditions" aria-label="Conditions">
          {conditions.slice(0, shownMax).map((each) => (
            <Item key={`${each.code} ${each.source} ${each.message}`} condition={each} />
          ))}
          {conditions.length > shownMax && (
            <li>
              <code>fleetmq cluster health -o json</code> lists {formatCount(conditions.length - shownMax)} more.
            </li>
          )}
        </ul>
      )}
    </>
  );
}

function Item({
  condition: { code, severity, subject, startTimeMs, message, remedy, runbook },
}: {
  condition: Condition;
}) {
  const [type = ''] = subject.split(' ', 1);
  const screen = screens[type];
  const path = [screen ?? '', subject.slice(type.length + 1), ...(code === 'QUEUE_DEAD_JOBS' ? ['dead'] : [])];
  return (
    <li>
      <Badge tone={severity === 'error' ? 'danger' : 'warning'}>{severity === 'error' ? 'Error' : 'Warning'}</Badge>
      <div>
        <p>{screen === undefined ? asSentence(message) : <a href={href(path)}>{asSentence(message)}</a>}</p>
        <p>{asSentence(remedy)}</p>
        <small>
          <code>{code}</code> since {formatTime(startTimeMs).slice(0, -4)}.{' '}
          {runbook.startsWith('docs/') && (
            <a href={runbook} target="_blank" rel="noopener">
              Open the runbook
            </a>
          )}
        </small>
      </div>
    </li>
  );
}
