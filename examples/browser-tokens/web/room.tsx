/** The open room: its messages, and its members. */
import type { ViewRecord } from '@fleetmq/client/page';
import { type ReactNode, useEffect, useMemo, useState } from 'react';
import { client, post, user } from '../../common/web/api.ts';
import { ConfirmButton } from '../../common/web/confirm-button.tsx';
import { useLive, useRows } from '../../common/web/hooks.ts';
import { Prompt } from '../../common/web/prompt.tsx';
import type { Message, RosterEntry } from '../shared.ts';
import { Avatar } from './avatar.tsx';
import { Members } from './members.tsx';
import { messageOptions } from './messages.ts';
import { deliver, forget, sendMessage, type Unsent, useUnsent } from './outbox.ts';

const producer = client.producer();
const times = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });

interface Props {
  readonly room: string;
  readonly name: string;
  /** The user's read marker, once it has loaded. */
  readonly seen: number | undefined;
}

export function Room({ room, name, seen }: Props): ReactNode {
  const view = useMemo(() => client.view({ ...messageOptions, onlyKeys: [room] }), [room]);
  const { records, hasOlder } = useLive(view);
  const unsent = useUnsent(room, records);
  const [roster] = useRows<RosterEntry>('chat.rosters', `${room}/`);
  const nameOf = (id = ''): string => roster.get(id)?.name ?? '…';
  const presence = useMemo(() => client.presence<'typing'>('chat.presence', room), [room]);
  const { members } = useLive(presence);
  useEffect(() => presence.set(), [presence]);
  const typing = members.filter(({ subject, state }) => state === 'typing' && subject !== user.id);
  // A message that was stored twice appears at its first position, but has the later offset.
  const newest = Math.max(-1, ...records.map(({ offset }) => offset));
  useEffect(() => {
    // If a slower tab overwrites the marker with an older one, this runs again.
    function markSeen(): void {
      if (seen === undefined || newest <= seen || document.hidden) return;
      producer.send('chat.read', JSON.stringify(newest), { key: `${user.id}/${room}` }).catch(console.warn);
    }
    markSeen();
    document.addEventListener('visibilitychange', markSeen);
    return () => document.removeEventListener('visibilitychange', markSeen);
  }, [room, newest, seen]);
  // A narrow screen has space for either the messages or the members.
  const [showsMembers, setShowsMembers] = useState(false);
  async function send(text: string): Promise<void> {
    presence.set();
    sendMessage(room, text);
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
              <Line key={message.id} message={message} author={nameOf(message.subject)} />
            ))}
            {unsent.map((message) => (
              <UnsentLine key={message.id} message={message} />
            ))}
          </ul>
          {hasOlder && (
            <button type="button" onClick={view.loadOlder}>
              Load older
            </button>
          )}
        </div>
        <small className="typing">{typing.map(({ subject }) => `${nameOf(subject)} is typing… `)}</small>
        <Prompt label="Message" button="Send" onSubmit={send} onInput={() => presence.set('typing', { forMs: 5000 })} />
      </main>
      <Members room={room} roster={roster} online={members.map(({ subject }) => subject)} />
    </>
  );
}

function Line({ message, author }: { readonly message: ViewRecord<Message>; readonly author: string }): ReactNode {
  const { key, subject, timestampMs, value, replaces } = message;
  async function erase(): Promise<void> {
    // A retry may have stored the message more than once.
    for (const { partition, offset } of [...replaces, message])
      await post('/delete', { room: key, partition: String(partition), offset: String(offset) });
  }
  return (
    <li>
      <Avatar name={author} />
      <header>
        <b>{author}</b>
        <small>{times.format(timestampMs)}</small>
        {subject === user.id && <ConfirmButton label="Delete" question="Delete this message?" onConfirm={erase} />}
      </header>
      <p>{value.text}</p>
    </li>
  );
}

function UnsentLine({ message }: { readonly message: Unsent }): ReactNode {
  const { id, text, state } = message;
  return (
    <li className={state}>
      <Avatar name={user.name} />
      <header>
        <b>{user.name}</b>
        <small>{state === 'sending' ? 'Sending…' : 'Not sent'}</small>
        {state === 'failed' && (
          <>
            <button type="button" onClick={() => deliver(message)}>
              Retry
            </button>
            <ConfirmButton label="Discard" question="Discard this message?" onConfirm={async () => forget(id)} />
          </>
        )}
      </header>
      <p>{text}</p>
    </li>
  );
}
