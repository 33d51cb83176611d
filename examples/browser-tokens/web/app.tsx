/** The login form, and the list of rooms with their unread counts. */
import { type ReactNode, StrictMode, useCallback, useEffect, useSyncExternalStore } from 'react';
import { createRoot } from 'react-dom/client';
import { client, post, showError, user } from './api.ts';
import { useLive, useTable } from './hooks.ts';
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
  const [rooms] = useTable<string>('chat.members', `${user}/`);
  const [seen, markers] = useTable<number>('chat.read', `${user}/`);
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
    if (markers === undefined || count === 0) return null;
    return <b title="Unread messages">{count > unreadMax ? `${unreadMax}+` : count}</b>;
  }
  const markSeen = useCallback(
    // Another tab may be further ahead, so a marker only moves forward.
    (room: string, offset: number) =>
      markers?.update(`${user}/${room}`, (old = -1) => (offset > old ? offset : undefined)).catch(console.warn),
    [markers],
  );
  async function create(name: string): Promise<void> {
    location.hash = await post('/create', { name });
  }
  const name = rooms.get(open);
  return (
    <>
      <nav>
        <header>
          <h2>{user}</h2>
          <small role="status">{connection}</small>
          <button type="button" onClick={() => post('/logout').then(reload, showError)}>
            Log out
          </button>
        </header>
        <ul>
          {[...rooms]
            .sort(([, a], [, b]) => a.localeCompare(b))
            .map(([room, name]) => (
              <li key={room}>
                <a href={`#${room}`} aria-current={room === open}>
                  {name} {unreadIn(room)}
                </a>
              </li>
            ))}
        </ul>
        <Prompt label="New room" button="Create" onSubmit={create} />
      </nav>
      {name === undefined ? (
        <main>Choose a room, create one, or ask a member to invite you.</main>
      ) : (
        <Room key={open} room={open} name={name} onSeen={markSeen} />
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
      <input name="user" aria-label="Name" placeholder="Name" autoCapitalize="none" required />
      <input name="password" aria-label="Password" placeholder="Password" type="password" required />
      <button type="submit">Log in or sign up</button>
    </form>
  );
}

createRoot(document.querySelector('#app')!).render(<StrictMode>{user ? <Chat /> : <Login />}</StrictMode>);
