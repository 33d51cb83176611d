/** Applies the rules between settings that a gateway enforces while it starts, without opening a file or a port. */
import { parseControllers } from '@fleetmq/metadata/link';
import { checkOidcSettings, nodeTlsFiles } from '@fleetmq/shared/node';
import type { GatewayConfig } from './config.ts';
import { originMatcher } from './domain/origins.ts';
import { clientListenerOf, unusedKafkaPort } from './listeners.ts';
import { checkAnnouncedHosts } from './shell/kafka/announcer.ts';

/** Throws INVALID_CONFIG. */
export function checkSettings(config: GatewayConfig): void {
  checkOidcSettings(config.security);
  nodeTlsFiles(config.security);
  parseControllers(config.controllers);
  originMatcher(config.cors.origins ?? []);
  clientListenerOf(config);
  checkAnnouncedHosts(config);
  if (config.listen.kafka.port !== undefined && !config.kafka.enabled) throw unusedKafkaPort();
}
