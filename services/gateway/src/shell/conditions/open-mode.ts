/**
 * Notices a cluster that has users but checks no logins. It is only a warning, because the switch to secured mode creates the
 * users while the cluster is still open, and data that has been secured starts open only if an operator confirms it.
 */
import type { MetadataImage } from '@fleetmq/metadata';
import type { Conditions, Finding, Logger } from '@fleetmq/shared';
import type { GatewayConfig } from '../../config.ts';

interface WatchedGateway {
  readonly conditions: Conditions;
  readonly watch: { readonly image: MetadataImage };
}

/** Call this once the metadata has arrived. A start in this state is logged at once, as an error. */
export function watchOpenMode(
  { security }: GatewayConfig,
  { conditions, watch }: WatchedGateway,
  logger: Logger,
): void {
  if (security.mode !== 'open') return;
  const findings = (): Finding[] => {
    if (watch.image.security.list('user').length === 0) return [];
    const problem = `this cluster has users, but ${conditions.node} runs with security.mode = open`;
    return [{ code: 'OPEN_WITH_USERS', message: `${problem}: anyone can read and change all data without a login` }];
  };
  conditions.watch(findings);
  for (const { code, message } of findings()) logger.error({ condition: code }, message);
}
