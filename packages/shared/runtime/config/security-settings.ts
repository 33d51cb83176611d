/** The `security` section of each service. Its settings name files, so that no secret is ever part of the configuration. */
import { DomainError } from '@fleetmq/shared';
import { z } from 'zod';
import { setting } from './setting-types.ts';

const text = z.string().min(1);
const url = z.url({ protocol: /^https?$/, error: 'expected a URL, such as https://login.example.com' });

const common = {
  /** Has no default, so that running without authentication is an explicit choice. */
  mode: z.enum(['open', 'secured']),
  tls: z
    .strictObject({
      /** PEM file with the cluster's CA, or with several during a rotation. */
      ca: text.optional(),
      /** PEM file with this node's certificate, followed by any intermediate CAs. */
      cert: text.optional(),
      key: text.optional(),
      /** How often certificate files are checked for changes. */
      'reload-ms': setting.duration({ default: '10s', min: '10ms', max: '1h' }),
    })
    .prefault({}),
};

/** For gateways and brokers, which authenticate clients. */
export const securitySettings = z.strictObject({
  ...common,
  /** Lifetime of the token that a login returns. */
  'session-ms': setting.duration({ default: '1h', min: '1s', max: '7d' }),
  /** The longest lifetime that a caller can request for a token. */
  'token-max-ms': setting.duration({ default: '24h', min: '1s', max: '7d' }),
  oidc: z
    .strictObject({
      /** Enables OIDC. Must equal the `iss` claim of tokens. */
      issuer: url.optional(),
      /** Must appear in the `aud` claim of tokens. Required with `issuer`. */
      audience: text.optional(),
      /** Default: from the issuer's discovery document. */
      'jwks-url': url.optional(),
      /** PEM file with the CA of the provider's certificate. Default: the system's CAs. */
      ca: text.optional(),
      'principal-claim': text.default('sub'),
      'groups-claim': text.default('groups'),
      /** The OAuth client and scopes that ListLoginMethods offers to interactive clients. */
      'client-id': text.optional(),
      scopes: setting.list(text).default(['openid']),
    })
    .prefault({}),
});

export const controllerSecuritySettings = z.strictObject({
  ...common,
  /** The first administrator, who is created if the cluster has no users. */
  bootstrap: z.strictObject({ user: text.default('admin'), 'password-file': text.optional() }).prefault({}),
});

export type SecuritySettings = z.output<typeof securitySettings>;
export type ControllerSecuritySettings = z.output<typeof controllerSecuritySettings>;

/** Throws UNIMPLEMENTED for the secured mode. */
export function requireOpenMode({ mode }: Pick<SecuritySettings, 'mode'>): void {
  if (mode === 'open') return;
  const text = `security.mode = ${mode} is not implemented: set it to open and run on a private network`;
  throw new DomainError('UNIMPLEMENTED', text);
}
