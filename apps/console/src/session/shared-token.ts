/**
 * Keeps this tab's token, and shares it with the console's other tabs. The token is only ever in `sessionStorage` and in
 * messages between open tabs, so it is gone when the last of them closes.
 *
 * A logout changes a marker in `localStorage`, which is no secret, and a token counts only under the marker that it was
 * stored with. That also reaches a tab that the browser had unloaded, whose OIDC token the cluster cannot revoke.
 */
import { gatewayUrl } from '../state/client.ts';

type Message =
  { readonly type: 'request' } | { readonly type: 'offer'; readonly token: string; readonly marker: string };

const tokenKey = 'fleetmq.token';
/** A proxy may serve several clusters from one origin. */
const markerKey = `fleetmq.logout ${gatewayUrl}`;
const channel = new BroadcastChannel(`fleetmq.login ${gatewayUrl}`);
/** Another tab may still offer a token that has expired. */
const discarded = new Set<string>();

const post = (message: Message): void => channel.postMessage(message);
const currentMarker = (): string => localStorage.getItem(markerKey) ?? '';

export function storedToken(): string | undefined {
  if (sessionStorage.getItem(markerKey) !== currentMarker()) discardToken();
  return sessionStorage.getItem(tokenKey) ?? undefined;
}

export function storeToken(token: string): void {
  sessionStorage.setItem(tokenKey, token);
  sessionStorage.setItem(markerKey, currentMarker());
}

export function discardToken(): void {
  discarded.add(sessionStorage.getItem(tokenKey) ?? '');
  sessionStorage.removeItem(tokenKey);
}

/** Sends this tab's token, if it has one, to the tabs that have none. */
export function offerToken(): void {
  const token = storedToken();
  if (token !== undefined) post({ type: 'offer', token, marker: currentMarker() });
}

export function requestToken(): void {
  if (storedToken() === undefined) post({ type: 'request' });
}

export function announceLogout(): void {
  localStorage.setItem(markerKey, `${Date.now()}`);
}

/** `onToken` is called after a token from another tab has been stored. */
export function listenToOtherTabs({ onToken, onLogout }: Record<'onToken' | 'onLogout', () => void>): void {
  channel.onmessage = ({ data }: MessageEvent<Message>) => {
    if (data.type === 'request') return offerToken();
    if (storedToken() !== undefined || discarded.has(data.token) || data.marker !== currentMarker()) return;
    storeToken(data.token);
    onToken();
  };
  addEventListener('storage', ({ key, storageArea }) => {
    if (key === markerKey && storageArea === localStorage) onLogout();
  });
}
