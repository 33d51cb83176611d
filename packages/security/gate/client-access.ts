/** Joins the gate and the logins of a gateway or broker, which need each other. */
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { connectionKey } from '@fleetmq/rpc';
import { createLogins, type LoginDeps, type Logins } from '@fleetmq/security/login';
import { AccessGate } from './access-gate.ts';
import { callerOf } from './admission.ts';

export interface ClientAccessDeps
  extends Omit<LoginDeps, 'connectionOf' | 'callerOf' | 'authorizer' | 'onFailedLogin'> {
  readonly watch: LoginDeps['watch'] & Pick<MetadataWatch, 'onChange'>;
  /** See `AccessGateOptions`. */
  readonly servesEndUsers?: boolean;
  readonly auditsClientChanges?: boolean;
}

export interface ClientAccess {
  /** To be disposed of with the node. */
  readonly gate: AccessGate;
  readonly logins: Logins;
}

/** Throws INVALID_CONFIG for invalid OIDC settings. */
export function createClientAccess(deps: ClientAccessDeps): ClientAccess {
  const { settings, watch, clock, timers, logger, servesEndUsers, auditsClientChanges } = deps;
  const gate = new AccessGate({
    mode: settings.mode,
    metadata: () => watch.image,
    clock,
    timers,
    logger,
    servesEndUsers,
    auditsClientChanges,
  });
  watch.onChange((events) => gate.metadataChanged(events));
  const logins = createLogins({
    ...deps,
    logger: gate.audit.limit(logger),
    connectionOf: ({ values }) => values.get(connectionKey),
    callerOf,
    authorizer: gate.authorizer,
    onFailedLogin(method) {
      // The gate counts the other methods, whose credentials come with each call.
      if (method === 'PLAIN' || method === 'SCRAM-SHA-256') gate.counts.authenticationFailures++;
    },
  });
  return { gate, logins };
}
