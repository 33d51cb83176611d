/** The search form above a topic's records. Submitting it changes the URL, which decides what is shown. */
import { formatTime } from '../format.ts';
import { route, setParams } from '../state/route.ts';
import type { TopicShape } from '../topics/topic-stats.ts';
import { Button, Field, Select, useDraft } from '../ui/form.tsx';
import { useExpressionCheck } from './expression-check.tsx';
import { HeldBackNotice, useHeldBack } from './held-back.tsx';
import { HistoryList } from './history-list.tsx';
import { LiveList } from './live-list.tsx';
import { refreshRecords, type Search, searchRuns, startKindOf } from './search.ts';

export function RecordsTab({ topic }: { topic: TopicShape }) {
  const { params } = route.use();
  const run = searchRuns.use();
  const param = (name: string): string => params.get(name) ?? '';
  const search: Search = {
    topic: topic.name,
    where: param('where'),
    from: param('from'),
    partition: param('partition'),
    isUncommitted: param('uncommitted') !== '',
  };
  const key = JSON.stringify(search);
  const isLive = search.from === 'live';
  const heldBack = useHeldBack(search);
  return (
    <div class="stack records">
      <SearchForm search={search} partitionCount={topic.partitionCount} />
      <HeldBackNotice heldBack={heldBack} />
      {isLive ? (
        <LiveList key={key} search={search} />
      ) : (
        <HistoryList key={`${key} ${run}`} search={search} isHeldBack={heldBack !== undefined} />
      )}
    </div>
  );
}

const starts = [
  ['newest', 'Newest'],
  ['oldest', 'Oldest'],
  ['offset', 'Offset'],
  ['time', 'Time'],
] as const;

function SearchForm({ search, partitionCount }: { search: Search; partitionCount: number }) {
  const isLive = search.from === 'live';
  const from = isLive ? '' : search.from;
  const [where, setWhere] = useDraft(search.where);
  const [start, setStart] = useDraft(startKindOf(from));
  const [position, setPosition] = useDraft(
    startKindOf(from) === 'time' ? toLocalInput(from) : from.replace('oldest', ''),
  );
  const check = useExpressionCheck({ where });

  const apply = (changes: Record<string, string>): void => {
    setParams({ where: where.trim(), ...changes });
    refreshRecords();
  };
  const submit = (): void => {
    if (start === 'newest') apply({ from: isLive ? 'live' : '' });
    else apply({ from: start === 'oldest' ? start : start === 'time' ? new Date(position).toISOString() : position });
  };
  const chooseStart = (next: string): void => {
    setStart(next);
    setPosition('');
    if (next === 'newest' || next === 'oldest') apply({ from: next === 'oldest' ? next : '' });
  };
  const partitions = Array.from({ length: partitionCount }, (_, partition) => String(partition));
  const positionProps = {
    required: true,
    value: position,
    onInput: (event: Event) => setPosition((event.target as HTMLInputElement).value),
  };
  return (
    <form
      class="toolbar"
      onSubmit={(event) => {
        event.preventDefault();
        submit();
      }}
    >
      <Field
        label="Filter"
        class="mono"
        placeholder="Text, or an expression such as value.total > 100"
        value={where}
        onInput={(event) => setWhere(event.currentTarget.value)}
        {...check('where')}
      />
      <Select
        label="Partition"
        options={[['', 'All'], ...partitions]}
        selected={search.partition}
        onChange={(partition) => apply({ partition })}
      />
      <Select label="Start at" options={starts} selected={start} onChange={chooseStart} />
      {start === 'offset' && <Field label="Offset" inputmode="numeric" pattern="[0-9]+" {...positionProps} />}
      {start === 'time' && <Field label="Local time" type="datetime-local" step="any" {...positionProps} />}
      <Button type="submit">Search</Button>
      <Button icon={isLive ? 'close' : 'play'} onClick={() => apply({ from: isLive ? '' : 'live' })}>
        {isLive ? 'Stop tail' : 'Live tail'}
      </Button>
    </form>
  );
}

function toLocalInput(time: string): string {
  return formatTime(Date.parse(time)).replace(' ', 'T');
}
