/** One queue: its counts and actions, above the jobs, schedules or settings that the URL selects. */
import {
  describeDuplicates,
  describeShortenedTimes,
  escapeText,
  formatRateLimit,
  queueStateOf,
} from '@fleetmq/client/formats';
import type { QueueDescription } from '@fleetmq/client/web';
import { formatCount, formatDuration, formatRate, formatTime, plural } from '../format.ts';
import { isTransient } from '../state/errors.ts';
import { useResource } from '../state/resource.ts';
import { href, route } from '../state/route.ts';
import { SettingsTable } from '../topics/settings-tab.tsx';
import { DeleteTopicDialog } from '../topics/topic-dialogs.tsx';
import { useDialog } from '../ui/dialog.tsx';
import { Button } from '../ui/form.tsx';
import { Card, Facts, Page, Tabs } from '../ui/layout.tsx';
import { Empty, Loaded, Notice } from '../ui/states.tsx';
import { AddJobDialog } from './job-dialogs.tsx';
import type { JobQuery } from './job-search.ts';
import { JobsTab } from './jobs-tab.tsx';
import { PauseDialog, PurgeDialog } from './queue-dialogs.tsx';
import { SchedulesTab } from './schedules-tab.tsx';
import { StateBadge } from './state-badge.tsx';

const tabs = {
  jobs: 'All jobs',
  waiting: 'Waiting',
  delayed: 'Delayed',
  running: 'Running',
  dead: 'Dead',
  completed: 'Completed',
  schedules: 'Schedules',
  settings: 'Settings',
};

export function QueueScreen({ name }: { name: string }) {
  const resource = useResource(name, ({ admin }, signal) => admin.queues.describe(name, { signal }));
  const queue = resource.value;
  const summary = queue && (
    <>
      <StateBadge state={queueStateOf(queue)} /> {plural(queue.workers, 'worker')} ·{' '}
      <a href={href(['topics', name, 'partitions'])}>{plural(queue.partitions, 'partition')}</a>
      {queue.schedules > 0 && ` · ${plural(queue.schedules, 'schedule')}`}
      {queue.settings.rateLimit && ` · at most ${formatRateLimit(queue.settings.rateLimit)}`}
      {queue.settings.runningLimit && ` · at most ${formatCount(queue.settings.runningLimit)} running`}
      {queue.settings.priorityLevels && ` · ${plural(queue.settings.priorityLevels, 'priority level')}`}
      {queue.settings.order === 'added' && ' · jobs start in the order of adding'}
      {queue.settings.keepResultsMs && ` · results kept for ${formatDuration(queue.settings.keepResultsMs)}`}
      {queue.settings.keepDeadMs !== undefined && ` · dead jobs kept for ${formatDuration(queue.settings.keepDeadMs)}`}
      {queue.settings.keepDeadCount !== undefined &&
        ` · at most ${plural(queue.settings.keepDeadCount, 'dead job')} kept`}
    </>
  );
  const contents = queue
    ? `its ${plural(queue.waiting + queue.delayed + queue.running + queue.dead, 'job')}`
    : 'its jobs';
  const [dialog, open] = useDialog(contents);
  // A queue can be deleted, purged and added to while its coordinator is down.
  const actions = (queue !== undefined || isTransient(resource.error)) && (
    <>
      <Button
        icon="trash"
        needs={['DELETE', 'topic', name]}
        onClick={() =>
          open((onClose, latest) => <DeleteTopicDialog kind="queue" name={name} contents={latest} onClose={onClose} />)
        }
      >
        Delete
      </Button>
      <Button
        needs={['DELETE', 'topic', name]}
        onClick={() => open((onClose, latest) => <PurgeDialog name={name} contents={latest} onClose={onClose} />)}
      >
        Purge
      </Button>
      {queue && (
        <Button
          icon={queue.paused ? 'play' : 'pause'}
          needs={['ALTER', 'topic', name]}
          onClick={() => open((onClose) => <PauseDialog queue={queue} onClose={onClose} />)}
        >
          {queue.paused ? 'Resume' : 'Pause'}
        </Button>
      )}
      <Button
        kind="primary"
        icon="plus"
        needs={['WRITE', 'topic', name]}
        onClick={() => open((onClose) => <AddJobDialog name={name} onClose={onClose} />)}
      >
        Add job
      </Button>
    </>
  );
  return (
    <Page title={name} parent="Queues" summary={summary} actions={actions}>
      <Loaded resource={resource}>{(loaded) => <QueueDetails queue={loaded} />}</Loaded>
      {dialog}
    </Page>
  );
}

function QueueDetails({ queue }: { queue: QueueDescription }) {
  const tab = route.use().path[2] ?? 'jobs';
  const { throughput } = queue;
  const facts = {
    Waiting: formatCount(queue.waiting),
    Delayed: formatCount(queue.delayed),
    Running: formatCount(queue.running),
    Dead: (
      <>
        <span>{formatCount(queue.dead)}</span>
        {throughput && <small>{formatRate(throughput.failedPerSecond)} failures</small>}
      </>
    ),
    Completed: (
      <>
        {formatCount(throughput?.completed)}
        {throughput && <small>{formatRate(throughput.completedPerSecond)}</small>}
      </>
    ),
    'Longest wait': formatDuration(queue.longestWaitMs),
    'Oldest job': formatDuration(queue.oldestAgeMs),
  };
  return (
    <>
      {queue.problem !== undefined && <Notice tone="danger">Jobs are held up: {escapeText(queue.problem)}</Notice>}
      {describeShortenedTimes(queue).map((text) => (
        <Notice key={text} tone="danger">
          This queue forgets early: {text}.
        </Notice>
      ))}
      {queue.droppedDuplicates !== undefined && <Notice>{describeDuplicates(queue)}.</Notice>}
      {queue.heldUntilMs !== undefined && (
        <Notice tone="warning">
          A postponed job holds this queue, so no job starts until {formatTime(queue.heldUntilMs)}. To end the hold,
          retry or discard that <a href={href(['queues', queue.name, 'delayed'])}>delayed job</a>.
        </Notice>
      )}
      <Facts kind="tiles" facts={facts} />
      <Tabs base={['queues', queue.name]} tabs={tabs} current={tab} />
      <Tab key={tab} tab={tab} queue={queue} />
    </>
  );
}

function Tab({ tab, queue }: { tab: string; queue: QueueDescription }) {
  if (tab === 'schedules') return <SchedulesTab name={queue.name} />;
  if (tab === 'settings') return <QueueSettings name={queue.name} />;
  if (Object.hasOwn(tabs, tab))
    return <JobsTab queue={queue} state={tab === 'jobs' ? undefined : (tab as JobQuery['state'])} />;
  return (
    <Card>
      <Empty title="This page does not exist" />
    </Card>
  );
}

function QueueSettings({ name }: { name: string }) {
  const topic = useResource(name, ({ admin }, signal) => admin.topics.describe(name, { signal }));
  return (
    <Card title="Settings" aside={<a href={href(['topics', name, 'settings'])}>All settings of the topic</a>}>
      <Loaded resource={topic}>
        {({ config }) => (
          <SettingsTable topic={name} config={config.filter((entry) => entry.name.startsWith('queue.'))} />
        )}
      </Loaded>
    </Card>
  );
}
