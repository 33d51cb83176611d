/** The open room: its messages, and its members. */
import { type ReactNode, useCallback, useEffect } from 'react';
import { client, post, showError, user } from './api.ts';
import { type Message, useHistory, useTable, useTask } from './hooks.ts';
import { Prompt } from './prompt.tsx';

const producer = client.producer();
const times = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });

interface Props {
  readonly room: string;
  readonly name: string;
  readonly onSeen: (room: string, offset: number) => void;
}

export function Room({ room, name, onSeen }: Props): ReactNode {
  const [messages, loadOlder] = useHistory(room);
  const newest = messages.at(-1)?.offset;
  useEffect(() => {
    function markSeen(): void {
      if (newest !== undefined && !document.hidden) onSeen(room, newest);
    }
    markSeen();
    document.addEventListener('visibilitychange', markSeen);
    return () => document.removeEventListener('visibilitychange', markSeen);
  }, [room, newest, onSeen]);
  return (
    <main>
      <h1>{name}</h1>
      <div className="history" role="log">
        <ul>
          {messages.map((message) => (
            <Line key={`${message.partition}/${message.offset}`} message={message} />
          ))}
        </ul>
        {loadOlder && (
          <button type="button" onClick={() => loadOlder().catch(showError)}>
            Load older
          </button>
        )}
      </div>
      <Prompt label="Message" button="Send" onSubmit={(text) => producer.send('chat.messages', text, { key: room })} />
    </main>
  );
}

function Line({ message }: { readonly message: Message }): ReactNode {
  const { key, partition, offset, subject, timestampMs, value } = message;
  const erase = () =>
    post('/delete', { room: key!, partition: String(partition), offset: String(offset) }).catch(showError);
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

export function Members({ room }: { readonly room: string }): ReactNode {
  const [roster] = useTable('chat.rosters', `${room}/`);
  const [online] = useTable('chat.online', `${room}/`);
  // The row expires unless it is renewed, so a failure needs no report.
  const renew = useCallback(() => post('/online', { room }).catch(console.warn), [room]);
  useTask(renew, 20_000);
  return (
    <aside>
      <h2>Members</h2>
      <ul>
        {[...roster.keys()].sort().map((member) => (
          <li key={member}>
            <span>
              {member} {online.has(member) && <small className="online">online</small>}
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
