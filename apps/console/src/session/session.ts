/**
 * The login state of this tab. Only a token is kept, in `sessionStorage`, so it survives a reload and is gone when the tab
 * closes. There are no cookies, so another site cannot make a call in the user's name.
 */
import { type Client, connect, type Identity, type LoginMethods, type OidcProvider } from '@fleetmq/client/web';
import { gatewayUrl } from '../state/client.ts';
import { hasCode, messageOf } from '../state/errors.ts';
import { Store } from '../state/store.ts';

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

const tokenKey = 'fleetmq.token';
const retryAfterMs = 2_000;

function createClient(token?: string): Promise<Client> {
  const auth = token === undefined ? undefined : { token };
  return connect({ url: gatewayUrl, clientId: 'console', timeoutMs: 10_000, ping: false, auth });
}

async function withAnonymousClient<Result>(use: (client: Client) => Promise<Result>): Promise<Result> {
  const client = await createClient();
  return use(client).finally(() => client.close());
}

/** Opens the session of the stored token, of a client certificate or of an open cluster, or else shows the login. */
export async function openSession(notice?: string): Promise<void> {
  try {
    const methods = await withAnonymousClient((client) => client.loginMethods());
    const failure = await finishOidcLogin(methods.oidc);
    const client = await createClient(sessionStorage.getItem(tokenKey) ?? undefined);
    try {
      session.value = { step: 'ready', client, identity: await client.whoAmI() };
    } catch (error) {
      await client.close();
      if (!hasCode(error, 'UNAUTHENTICATED')) throw error;
      const refusal = sessionStorage.getItem(tokenKey) === null ? undefined : `Log in again: ${messageOf(error)}`;
      sessionStorage.removeItem(tokenKey);
      session.value = { step: 'login', methods, notice: notice ?? failure ?? refusal };
    }
  } catch (error) {
    session.value = { step: 'connecting', error };
    setTimeout(() => openSession(notice), retryAfterMs);
  }
}

export async function logInWithPassword(username: string, password: string): Promise<void> {
  const { token } = await withAnonymousClient((client) => client.login({ username, password }));
  sessionStorage.setItem(tokenKey, token);
  await openSession();
}

/** Stores the token if the provider has just redirected the browser here. Returns why that failed, if it did. */
async function finishOidcLogin(provider: OidcProvider | undefined): Promise<string | undefined> {
  if (provider === undefined || !new URLSearchParams(location.search).has('state')) return undefined;
  try {
    const { redeemCode } = await import('./oidc.ts');
    sessionStorage.setItem(tokenKey, await redeemCode(provider));
    return undefined;
  } catch (error) {
    return `Single sign-on failed: ${messageOf(error)}`;
  }
}

/** Revokes the token. The cluster cannot revoke one from an OIDC provider, so that is only forgotten. */
export async function logOut(): Promise<void> {
  const current = session.value;
  if (current.step === 'ready' && current.identity.method === 'password') await current.client.logout();
  await endSession();
}

export async function endSession(notice?: string): Promise<void> {
  const current = session.value;
  sessionStorage.removeItem(tokenKey);
  session.value = { step: 'connecting' };
  // Whatever is still in flight fails without the token, and has reported that to its own caller.
  if (current.step === 'ready') current.client.close().catch(() => undefined);
  await openSession(notice);
}
