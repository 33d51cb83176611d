/** A React app with a private feed, table and job. Every visitor uses the same three topics, and can reach only its own keys. */
import { codec, connect } from '@fleetmq/client/web';
import { type ReactNode, StrictMode, useActionState, useEffect, useState, useSyncExternalStore } from 'react';
import { createRoot } from 'react-dom/client';

/** Set by backend.ts. */
declare const GATEWAY_URL: string;

async function post(path: string): Promise<string> {
  const response = await fetch(path, { method: 'POST' });
  if (!response.ok) throw new Error(`the backend returned HTTP ${response.status}`);
  return response.text();
}

const user = await post('/login');
const prefix = `${user}/`;
// The client asks for a new token before each one expires.
const client = await connect({ url: GATEWAY_URL, auth: { token: () => post('/token') }, strict: true });
const todos = await client.table('app.todos', { onlyKeys: { prefix }, value: codec.json<boolean>() });
const reports = client.queue('app.reports', { value: codec.json<boolean[]>(), result: codec.string });

const onConnection = (listener: () => void): (() => void) => client.on('connection', listener);

interface Props {
  readonly onError: (error: Error) => void;
}

function Todos({ onError }: Props): ReactNode {
  const [entries, setEntries] = useState<[string, boolean][]>([]);
  useEffect(() => {
    const show = (): void => setEntries([...todos].sort());
    show();
    return todos.on('change', show);
  }, []);
  return (
    <section aria-label="To-dos">
      <h2>To-dos</h2>
      {entries.map(([key, isDone]) => (
        <label key={key}>
          <input type="checkbox" checked={isDone} onChange={() => todos.update(key, (old) => !old).catch(onError)} />
          {key.slice(prefix.length)}
        </label>
      ))}
      <form action={(form) => todos.set(prefix + form.get('title'), false).catch(onError)}>
        <input name="title" aria-label="New to-do" maxLength={200} autoComplete="off" required />
        <button type="submit">Add</button>
      </form>
    </section>
  );
}

function Report(): ReactNode {
  const run = async (): Promise<string> => reports.result(await reports.add([...todos.values()], { key: user }));
  const [report, request, isPending] = useActionState(() => run().catch(String), '');
  return (
    <form action={request}>
      <button type="submit" disabled={isPending}>
        Create a report
      </button>
      {report}
    </form>
  );
}

function Inbox({ onError }: Props): ReactNode {
  const [messages, setMessages] = useState<ReactNode[]>([]);
  useEffect(() => {
    const onlyKeys = [user, 'everyone'];
    const feed = client.consumer({ topic: 'app.inbox', onlyKeys, from: { last: 50 }, value: codec.string });
    async function follow(): Promise<void> {
      for await (const { partition, offset, value } of feed) {
        setMessages((older) => [<li key={`${partition}:${offset}`}>{value}</li>, ...older].slice(0, 50));
      }
    }
    setMessages([]);
    follow().catch(onError);
    return () => void feed.close();
  }, [onError]);
  return (
    <section aria-label="Inbox">
      <h2>Inbox</h2>
      <ul aria-live="polite">{messages}</ul>
    </section>
  );
}

function App(): ReactNode {
  const state = useSyncExternalStore(onConnection, () => client.connectionState);
  const [error, setError] = useState<Error>();
  useEffect(() => todos.on('error', setError), []);
  return (
    <>
      <p>
        You are {user}, and <output>{state}</output>. Another tab shows the same data, and a private window its own.
      </p>
      {error && <p role="alert">{error.message}</p>}
      <Todos onError={setError} />
      <Report />
      <Inbox onError={setError} />
    </>
  );
}

createRoot(document.querySelector('main')!).render(
  <StrictMode>
    <App />
  </StrictMode>,
);
