/** The login form, and the controls of the user who has logged in. */
import { type ReactNode, StrictMode, useSyncExternalStore } from 'react';
import { createRoot } from 'react-dom/client';
import { client, post, showError, user } from './api.ts';
import { ConfirmButton } from './confirm-button.tsx';

const onConnection = (listener: () => void): (() => void) => client.on('connection', listener);
const reload = (): void => location.reload();

/** Renders `app` if a user has logged in, and otherwise the login form. */
export function renderAfterLogin(app: ReactNode): void {
  createRoot(document.querySelector('#app')!).render(<StrictMode>{user.id ? app : <Login />}</StrictMode>);
}

export function CurrentUser(): ReactNode {
  const connection = useSyncExternalStore(onConnection, () => client.connectionState);
  return (
    <>
      <div>
        <h2>{user.name}</h2>
        <small role="status" className={connection}>
          {connection}
        </small>
      </div>
      <button type="button" onClick={() => endSession('/logout').catch(showError)}>
        Log out
      </button>
    </>
  );
}

export function DeleteAccount(): ReactNode {
  return (
    <ConfirmButton
      label="Delete account"
      question="Delete your account and everything that you have written? This cannot be undone."
      onConfirm={() => endSession('/delete-account')}
    />
  );
}

async function endSession(path: string): Promise<void> {
  await post(path);
  sessionStorage.clear();
  reload();
}

function Login(): ReactNode {
  const logIn = (form: FormData) =>
    post('/login', Object.fromEntries(form) as Record<string, string>).then(reload, showError);
  return (
    <form className="login" action={logIn}>
      <h1>{document.title}</h1>
      <p>The first login with a name creates its account.</p>
      <input name="user" aria-label="Name" placeholder="Name" autoCapitalize="none" required />
      <input name="password" aria-label="Password" placeholder="Password" type="password" required />
      <button type="submit">Log in or sign up</button>
    </form>
  );
}
