/** The open room: its messages, and its members. */
import { codec, type ViewRecord } from '@fleetmq/client/page';
import { type ReactNode, useEffect, useMemo, useState } from 'react';
import { client, post, showError, user } from '../../common/web/api.ts';
import { useLive, useRows } from '../../common/web/hooks.ts';
import { Prompt } from '../../common/web/prompt.tsx';
import { Avatar } from './avatar.tsx';

const producer = client.producer();
const times = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });

interface Props {
  readonly room: string;
  readonly name: string;
  /** The user's read marker, once it has loaded. */
  readonly seen: number | undefined;
}

export function Room({ room, name, seen }: Props): ReactNode {
  const view = useMemo(() => client.view({ topic: 'chat.messages', onlyKeys: [room], value: codec.string }), [room]);
  const { records, hasOlder } = useLive(view);
  const presence = useMemo(() => client.presence<'typing'>('chat.presence', room), [room]);
  const { members } = useLive(presence);
  useEffect(() => presence.set(), [presence]);
  const typing = members.filter(({ subject, state }) => state === 'typing' && subject !== user);
  const newest = records.at(-1)?.offset;
  useEffect(() => {
    // If a slower tab overwrites the marker with an older one, this runs again.
    function markSeen(): void {
      if (newest === undefined || seen === undefined || newest <= seen || document.hidden) return;
      producer.send('chat.read', JSON.stringify(newest), { key: `${user}/${room}` }).catch(console.warn);
    }
    markSeen();
    document.addEventListener('visibilitychange', markSeen);
    return () => document.removeEventListener('visibilitychange', markSeen);
  }, [room, newest, seen]);
  // A narrow screen has space for either the messages or the members.
  const [showsMembers, setShowsMembers] = useState(false);
  function send(text: string): Promise<unknown> {
    presence.set();
    return producer.send('chat.messages', text, { key: room });
  }
  return (
    <>
      <main className={showsMembers ? 'folded' : undefined}>
        <header>
          <button type="button" className="back" aria-label="All rooms" onClick={() => location.assign('#')} />
          <h1>{name}</h1>
          <button type="button" aria-expanded={showsMembers} onClick={() => setShowsMembers(!showsMembers)}>
            {showsMembers ? 'Messages' : 'Members'}
          </button>
        </header>
        <div className="history" role="log">
          <ul>
            {records.map((message) => (
              <Line key={message.id} message={message} />
            ))}
          </ul>
          {hasOlder && (
            <button type="button" onClick={view.loadOlder}>
              Load older
            </button>
          )}
        </div>
        <small className="typing">{typing.map(({ subject }) => `${subject} is typing… `)}</small>
        <Prompt label="Message" button="Send" onSubmit={send} onInput={() => presence.set('typing', { forMs: 5000 })} />
      </main>
      <Members room={room} online={members.map(({ subject }) => subject)} />
    </>
  );
}

function Line({ message }: { readonly message: ViewRecord<string> }): ReactNode {
  const { key, partition, offset, subject, timestampMs, value } = message;
  const erase = () =>
    post('/delete', { room: key, partition: String(partition), offset: String(offset) }).catch(showError);
  return (
    <li>
      <Avatar name={subject} />
      <header>
        <b>{subject}</b>
        <small>{times.format(timestampMs)}</small>
        {subject === user && (
          <button type="button" onClick={erase}>
            Delete
          </button>
        )}
      </header>
      <p>{value}</p>
    </li>
  );
}

function Members({ room, online }: { readonly room: string; readonly online: string[] }): ReactNode {
  const [roster] = useRows('chat.rosters', `${room}/`);
  return (
    <aside>
      <h3>Members</h3>
      <ul>
        {[...roster.keys()].sort().map((member) => (
          <li key={member}>
            <Avatar name={member} />
            <span>
              {member} {online.includes(member) && <small className="online">online</small>}
            </span>
            <button type="button" onClick={() => post('/remove', { room, user: member }).catch(showError)}>
              {member === user ? 'Leave' : 'Remove'}
            </button>
          </li>
        ))}
      </ul>
      <Prompt label="User to invite" button="Invite" onSubmit={(guest) => post('/invite', { room, user: guest })} />
    </aside>
  );
}
