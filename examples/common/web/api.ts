/** The page's connections to the backend and to the gateway. */
import { connect, isDomainError, type Page } from '@fleetmq/client/page';
import type { User } from '../accounts.ts';

/** Set by site.ts. */
declare const GATEWAY_URL: string;

export async function post(path: string, fields: Record<string, string> = {}): Promise<string> {
  const response = await fetch(path, {
    method: 'POST',
    headers: { 'x-requested-with': 'fetch' },
    body: new URLSearchParams(fields),
    signal: AbortSignal.timeout(60_000),
  });
  // The session has ended, so show the login form.
  if (response.status === 401) location.reload();
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

async function fetchUser(): Promise<User> {
  return JSON.parse(await post('/user'));
}

/** Nothing can render before this returns, so it keeps trying through an outage. */
async function waitForUser(): Promise<User> {
  while (true) {
    try {
      return await fetchUser();
    } catch {
      document.querySelector('.loading')!.textContent = 'The server is unavailable. Trying again…';
      await new Promise((resolve) => setTimeout(resolve, 2000 + Math.random() * 2000));
    }
  }
}

/** Tabs share their cookies, so another user may have logged in from another tab. */
async function reloadIfUserChanged(): Promise<void> {
  if ((await fetchUser()).id !== user.id) location.reload();
}

let errorTimer: number | undefined;

export function showError(error: Error): void {
  if (isDomainError(error) && error.code === 'UNAUTHENTICATED') reloadIfUserChanged().catch(console.warn);
  const banner = document.querySelector('#error')!;
  banner.textContent = error.message;
  clearTimeout(errorTimer);
  errorTimer = window.setTimeout(() => banner.replaceChildren(), 8000);
}

/** The ID and the name are empty until the user has logged in. */
export const user: User = await waitForUser();

/** It asks for a token at its first call, and again before each one expires. */
export const client: Page = await connect({
  url: GATEWAY_URL,
  auth: { token: () => post('/token'), onlySubject: user.id || undefined },
  ping: false,
});
