/** The rules between a broker's settings. None of them opens a file or a port. */
import { parseControllers } from '@fleetmq/metadata/link';
import { DomainError } from '@fleetmq/shared';
import { checkOidcSettings, nodeTlsFiles } from '@fleetmq/shared/node';
import type { BrokerConfig } from './config.ts';
import { openStores } from './stores/open-store.ts';

/** Rejects with INVALID_CONFIG for settings with which a broker in its own process cannot start. */
export async function checkSettings(config: BrokerConfig): Promise<void> {
  checkConfig(config);
  checkSelfRestore(config, false);
  nodeTlsFiles(config.security);
  parseControllers(config.controllers);
  await using opened = new AsyncDisposableStack();
  openStores(config, opened);
}

export function checkConfig(config: BrokerConfig): void {
  checkOidcSettings(config.security);
  for (const listener of ['client', 'internal'] as const) assertReachable(config, listener);
  const { limits, groups } = config;
  if (groups['heartbeat-ms'] * 3 > groups['session-timeout-ms']) {
    throw new DomainError(
      'INVALID_CONFIG',
      `groups.session-timeout-ms = ${groups['session-timeout-ms']} must be at least three times groups.heartbeat-ms = ${groups['heartbeat-ms']}`,
    );
  }
  if (limits['pending-bytes-per-log'] > limits['pending-bytes']) {
    throw new DomainError(
      'INVALID_CONFIG',
      `limits.pending-bytes-per-log = ${limits['pending-bytes-per-log']} must not exceed limits.pending-bytes = ${limits['pending-bytes']}`,
    );
  }
}

/** Only the single-node server keeps clients away until the restore has ended. */
export function checkSelfRestore({ backup }: BrokerConfig, isInServer: boolean): void {
  if (!backup['restore-on-start'] || isInServer) return;
  const text = 'backup.restore-on-start works only in a single-node "fleetmq server": remove it';
  throw new DomainError('INVALID_CONFIG', text);
}

/** Rejects a wildcard as the advertised host, because other machines would resolve it to themselves. */
function assertReachable(config: BrokerConfig, listener: 'client' | 'internal'): void {
  const host = advertisedHost(config, listener);
  if (host !== '0.0.0.0' && host !== '::') return;
  const text = `other machines cannot reach this broker at ${host}: set advertise.${listener}.host to a name or address of this machine`;
  throw new DomainError('INVALID_CONFIG', text);
}

export function advertisedHost({ advertise, listen }: BrokerConfig, listener: 'client' | 'internal'): string {
  return advertise[listener].host ?? listen[listener].host;
}
