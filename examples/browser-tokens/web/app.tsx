/** The login form, and the list of rooms with their unread counts. */
import { type ReactNode, StrictMode, useEffect, useSyncExternalStore } from 'react';
import { createRoot } from 'react-dom/client';
import { client, post, showError, user } from './api.ts';
import { Avatar } from './avatar.tsx';
import { useLive, useRows } from './hooks.ts';
import { Prompt } from './prompt.tsx';
import { Room } from './room.tsx';

/** Counting stops here, so that the list loads as quickly after a year away as after an hour. */
const unreadMax = 9;
const recent = client.view({ topic: 'chat.messages', onlyKeys: [], perKey: true, limit: unreadMax + 1 });

const onConnection = (listener: () => void): (() => void) => client.on('connection', listener);
const reload = (): void => location.reload();

function onNavigation(listener: () => void): () => void {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

function Chat(): ReactNode {
  const connection = useSyncExternalStore(onConnection, () => client.connectionState);
  const open = useSyncExternalStore(onNavigation, () => location.hash.slice(1));
  const [rooms] = useRows<string>('chat.rooms', `${user}/`);
  const [seen, hasMarkers] = useRows<number>('chat.read', `${user}/`);
  useEffect(() => recent.setKeys([...rooms.keys()]), [rooms]);
  const { records } = useLive(recent);
  const unread = new Map<string, number>();
  for (const { key, offset, subject } of records) {
    // A user who has written a message has seen those before it.
    const isSeen = offset <= (seen.get(key) ?? -1) || subject === user;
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
          <Avatar name={user} />
          <div>
            <h2>{user}</h2>
            <small role="status" className={connection}>
              {connection}
            </small>
          </div>
          <button type="button" onClick={() => post('/logout').then(reload, showError)}>
            Log out
          </button>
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
      </nav>
      {name === undefined ? (
        <main className="empty">Choose a room, create one, or ask a member to invite you.</main>
      ) : (
        <Room key={open} room={open} name={name} seen={hasMarkers ? (seen.get(open) ?? -1) : undefined} />
      )}
    </>
  );
}

function Login(): ReactNode {
  const logIn = (form: FormData) =>
    post('/login', Object.fromEntries(form) as Record<string, string>).then(reload, showError);
  return (
    <form className="login" action={logIn}>
      <h1>Team chat</h1>
      <p>The first login with a name creates its account.</p>
      <input name="user" aria-label="Name" placeholder="Name" autoCapitalize="none" required />
      <input name="password" aria-label="Password" placeholder="Password" type="password" required />
      <button type="submit">Log in or sign up</button>
    </form>
  );
}

createRoot(document.querySelector('#app')!).render(<StrictMode>{user ? <Chat /> : <Login />}</StrictMode>);
