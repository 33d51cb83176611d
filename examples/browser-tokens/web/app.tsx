/** The list of rooms with their unread counts. */
import { type ReactNode, useEffect } from 'react';
import { client, post, user } from '../../common/web/api.ts';
import { useHash, useLive, useRows } from '../../common/web/hooks.ts';
import { Prompt } from '../../common/web/prompt.tsx';
import { CurrentUser, DeleteAccount, renderAfterLogin } from '../../common/web/session.tsx';
import { Avatar } from './avatar.tsx';
import { messageOptions } from './messages.ts';
import { Room } from './room.tsx';

/** Counting stops here, so that the list loads as quickly after a year away as after an hour. */
const unreadMax = 9;
const recent = client.view({ ...messageOptions, onlyKeys: [], perKey: true, limit: unreadMax + 1 });

function Chat(): ReactNode {
  const open = useHash();
  const [rooms] = useRows<string>('chat.rooms', `${user.id}/`);
  const [seen, hasMarkers] = useRows<number>('chat.read', `${user.id}/`);
  useEffect(() => recent.setKeys([...rooms.keys()]), [rooms]);
  const { records } = useLive(recent);
  const unread = new Map<string, number>();
  for (const { key, offset, subject } of records) {
    // A user who has written a message has seen those before it.
    const isSeen = offset <= (seen.get(key) ?? -1) || subject === user.id;
    unread.set(key, isSeen ? 0 : (unread.get(key) ?? 0) + 1);
  }

  function unreadIn(room: string): ReactNode {
    const count = unread.get(room) ?? 0;
    if (!hasMarkers || count === 0) return null;
    return <b title="Unread messages">{count > unreadMax ? `${unreadMax}+` : count}</b>;
  }
  async function create(name: string): Promise<void> {
    location.hash = await post('/create', { name });
  }
  const name = rooms.get(open);
  return (
    <>
      <nav>
        <header>
          <Avatar name={user.name} />
          <CurrentUser />
        </header>
        <h3>Rooms</h3>
        <ul>
          {[...rooms]
            .sort(([, a], [, b]) => a.localeCompare(b))
            .map(([room, name]) => (
              <li key={room}>
                <a href={`#${room}`} aria-current={room === open}>
                  <span>{name}</span> {unreadIn(room)}
                </a>
              </li>
            ))}
        </ul>
        <Prompt label="New room" button="Create" onSubmit={create} />
        <DeleteAccount />
      </nav>
      {name === undefined ? (
        <main className="empty">Choose a room, create one, or ask a member to invite you.</main>
      ) : (
        <Room key={open} room={open} name={name} seen={hasMarkers ? (seen.get(open) ?? -1) : undefined} />
      )}
    </>
  );
}

renderAfterLogin(<Chat />);
