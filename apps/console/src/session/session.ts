/**
 * The login state of this tab, which follows the logins and logouts of the other tabs. Only a token is kept. There are no
 * cookies, so another site cannot make a call in the user's name.
 */
import { isInteractive } from '@fleetmq/client/formats';
import { type Client, connect, type Identity, type LoginMethods, type OidcProvider } from '@fleetmq/client/web';
import { gatewayUrl } from '../state/client.ts';
import { hasCode, messageOf } from '../state/errors.ts';
import { Store } from '../state/store.ts';
import {
  announceLogout,
  discardToken,
  listenToOtherTabs,
  offerToken,
  requestToken,
  storedToken,
  storeToken,
} from './shared-token.ts';

type Session =
  | { readonly step: 'connecting'; readonly error?: unknown }
  | { readonly step: 'login'; readonly methods: LoginMethods; readonly notice: string | undefined }
  | { readonly step: 'ready'; readonly client: Client; readonly identity: Identity };

export const session: Store<Session> = new Store<Session>({ step: 'connecting' });

/** On a secured cluster, a list silently leaves out whatever the user may not describe. */
export function useIsSecured(): boolean {
  const current = session.use();
  return current.step === 'ready' && current.identity.method !== 'none';
}

const retryAfterMs = 2_000;
const unrevokedNotice =
  'You are logged out in this browser. The cluster did not confirm that, so a copy of your token would work until it expires.';

function createClient(token?: string): Promise<Client> {
  const auth = token === undefined ? undefined : { token };
  const options = { url: gatewayUrl, clientId: 'console', timeoutMs: 10_000, ping: false, auth, [isInteractive]: true };
  return connect(options);
}

async function withAnonymousClient<Result>(use: (client: Client) => Promise<Result>): Promise<Result> {
  const client = await createClient();
  return use(client).finally(() => client.close());
}

/** Called once, when the page has loaded. */
export function startSession(): void {
  listenToOtherTabs({
    onToken() {
      if (session.value.step === 'login') void reopenSession();
    },
    onLogout() {
      // This tab's token may be another one than the token that was revoked.
      if (hasLogin()) void leaveSession('You logged out in another tab.');
    },
  });
  // The response normally arrives before the gateway's, so the login form is not shown in between.
  requestToken();
  void openSession();
}

function hasLogin(): boolean {
  const current = session.value;
  return current.step === 'ready' && ['password', 'oidc'].includes(current.identity.method);
}

/** Opens the session of the stored token, of a client certificate or of an open cluster, or else shows the login. */
async function openSession(notice?: string): Promise<void> {
  try {
    const methods = await withAnonymousClient((client) => client.loginMethods());
    const failure = await finishOidcLogin(methods.oidc);
    const token = storedToken();
    const client = await createClient(token);
    try {
      session.value = { step: 'ready', client, identity: await client.whoAmI() };
      offerToken();
    } catch (error) {
      await client.close();
      if (!hasCode(error, 'UNAUTHENTICATED')) throw error;
      // Another tab has supplied a token in the meantime.
      if (storedToken() !== token) return await openSession(notice);
      const refusal = token === undefined ? undefined : `Log in again: ${messageOf(error)}`;
      discardToken();
      requestToken();
      session.value = { step: 'login', methods, notice: notice ?? failure ?? refusal };
    }
  } catch (error) {
    session.value = { step: 'connecting', error };
    setTimeout(() => openSession(notice), retryAfterMs);
  }
}

export async function logInWithPassword(username: string, password: string): Promise<void> {
  const { token } = await withAnonymousClient((client) => client.login({ username, password }));
  storeToken(token);
  await openSession();
}

/** Stores the token if the provider has just redirected the browser here. Returns why that failed, if it did. */
async function finishOidcLogin(provider: OidcProvider | undefined): Promise<string | undefined> {
  if (provider === undefined || !new URLSearchParams(location.search).has('state')) return undefined;
  try {
    const { redeemCode } = await import('./oidc.ts');
    storeToken(await redeemCode(provider));
    return undefined;
  } catch (error) {
    return `Single sign-on failed: ${messageOf(error)}`;
  }
}

/** Logs out in every tab. */
export function logOut(): Promise<void> {
  announceLogout();
  return leaveSession();
}

/**
 * Forgets the token before it tries to revoke it, so that a logout does not depend on the gateway. The cluster cannot
 * revoke a token from an OIDC provider.
 */
async function leaveSession(notice?: string): Promise<void> {
  const current = session.value;
  if (current.step !== 'ready' || current.identity.method !== 'password') return await endSession(notice);
  discardToken();
  session.value = { step: 'connecting' };
  const isRevoked = await current.client.logout().then(
    () => true,
    (error: unknown) => hasCode(error, 'UNAUTHENTICATED'),
  );
  closeClient(current.client);
  await openSession(isRevoked ? notice : unrevokedNotice);
}

export function endSession(notice?: string): Promise<void> {
  discardToken();
  return reopenSession(notice);
}

async function reopenSession(notice?: string): Promise<void> {
  const current = session.value;
  session.value = { step: 'connecting' };
  if (current.step === 'ready') closeClient(current.client);
  await openSession(notice);
}

/** Whatever is still in flight fails without the token, and has reported that to its own caller. */
function closeClient(client: Client): void {
  client.close().catch(() => undefined);
}
