/** The open room: its messages, and its members. */
import { codec, type ViewRecord } from '@fleetmq/client/web';
import { type ReactNode, useEffect, useMemo } from 'react';
import { client, post, showError, user } from './api.ts';
import { useLive, useTable } from './hooks.ts';
import { Prompt } from './prompt.tsx';

const producer = client.producer();
const times = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });

interface Props {
  readonly room: string;
  readonly name: string;
  readonly onSeen: (room: string, offset: number) => void;
}

export function Room({ room, name, onSeen }: Props): ReactNode {
  const view = useMemo(() => client.view({ topic: 'chat.messages', onlyKeys: [room], value: codec.string }), [room]);
  const { records, hasOlder } = useLive(view);
  const presence = useMemo(() => client.presence<'typing'>('chat.presence', room), [room]);
  const { members } = useLive(presence);
  useEffect(() => presence.set(), [presence]);
  const typing = members.filter(({ subject, state }) => state === 'typing' && subject !== user);
  const newest = records.at(-1)?.offset;
  useEffect(() => {
    function markSeen(): void {
      if (newest !== undefined && !document.hidden) onSeen(room, newest);
    }
    markSeen();
    document.addEventListener('visibilitychange', markSeen);
    return () => document.removeEventListener('visibilitychange', markSeen);
  }, [room, newest, onSeen]);
  function send(text: string): Promise<unknown> {
    presence.set();
    return producer.send('chat.messages', text, { key: room });
  }
  return (
    <>
      <main>
        <h1>{name}</h1>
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
  const [roster] = useTable('chat.rosters', `${room}/`);
  return (
    <aside>
      <h2>Members</h2>
      <ul>
        {[...roster.keys()].sort().map((member) => (
          <li key={member}>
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
