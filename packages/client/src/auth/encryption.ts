/** Keeps credentials off networks without TLS. */
import { ConnectionError } from '@fleetmq/shared';

/** Throws INVALID_CONFIG if credentials sent to this base URL would cross a network unencrypted. */
export function assertEncrypted(baseUrl: string): void {
  const { protocol, hostname } = new URL(baseUrl);
  if (protocol === 'https:' || /^(localhost|127(\.\d+){3}|\[::1\])$/.test(hostname)) return;
  const text = `refusing to send credentials to ${baseUrl} without TLS: use https://, or set allowPlaintextAuth on a network that you trust`;
  throw new ConnectionError('INVALID_CONFIG', 'tls-required', text);
}
