/** The page's connections to the backend and to the gateway. */
import { connect, isDomainError, type Page } from '@fleetmq/client/page';

/** Set by site.ts. */
declare const GATEWAY_URL: string;

export async function post(path: string, fields: Record<string, string> = {}): Promise<string> {
  const response = await fetch(path, {
    method: 'POST',
    headers: { 'x-requested-with': 'fetch' },
    body: new URLSearchParams(fields),
  });
  // The session has ended, so show the login form.
  if (response.status === 401) location.reload();
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

/** Tabs share their cookies, so another user may have logged in from another tab. */
async function reloadIfUserChanged(): Promise<void> {
  if ((await post('/user')) !== user) location.reload();
}

let errorTimer: number | undefined;

export function showError(error: Error): void {
  if (isDomainError(error) && error.code === 'UNAUTHENTICATED') reloadIfUserChanged().catch(console.warn);
  const banner = document.querySelector('#error')!;
  banner.textContent = error.message;
  clearTimeout(errorTimer);
  errorTimer = window.setTimeout(() => banner.replaceChildren(), 8000);
}

/** Empty until the user has logged in. */
export const user: string = await post('/user');

/** It asks for a token at its first call, and again before each one expires. */
export const client: Page = await connect({
  url: GATEWAY_URL,
  auth: { token: () => post('/token'), onlySubject: user || undefined },
  ping: false,
});
