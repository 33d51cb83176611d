/** The `security` section of each service. Its settings name files, so that no secret is ever part of the configuration. */
import { DomainError } from '@fleetmq/shared';
import { z } from 'zod';
import { setting } from './setting-types.ts';

const text = z.string().min(1);
const url = z.url({ protocol: /^https?$/, error: 'expected a URL, such as https://login.example.com' });
const hostName = z.string().regex(/^(\*|[\w.-]+)$/, 'expected a host name without a scheme or port, or *');

const common = {
  /** Has no default, so that running without authentication is an explicit choice. */
  mode: z.enum(['open', 'secured']),
  /** Host names besides localhost under which browsers may reach an open listener on loopback. `*` allows any. */
  'allowed-hosts': setting.list(hostName).optional(),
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
      /** Must appear in the `aud` claim of tokens, or be the `client_id` of those without one. Required with `issuer`. */
      audience: text.optional(),
      /** Default: from the issuer's discovery document. */
      'jwks-url': url.optional(),
      /** PEM file with the CA of the provider's certificate. Default: the system's CAs and Node's bundled ones. */
      ca: text.optional(),
      /** File with a bearer token for fetching the provider's keys, as Kubernetes' API server requires. */
      'token-file': text.optional(),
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
  bootstrap: z
    .strictObject({
      user: text.default('admin'),
      'password-file': text.optional(),
      /** Restores this user's password and ACLs even if the cluster has users, when this controller first leads. */
      reset: z.boolean().default(false),
    })
    .prefault({}),
});

export type SecuritySettings = z.output<typeof securitySettings>;
export type ControllerSecuritySettings = z.output<typeof controllerSecuritySettings>;

export type CommonSecuritySettings = Pick<SecuritySettings, 'mode' | 'tls' | 'allowed-hosts'>;

/**
 * The node's certificate files, or undefined if it does not use TLS.
 * @throws DomainError INVALID_CONFIG if only some are set, or none in secured mode.
 */
export function nodeTlsFiles({ mode, tls }: CommonSecuritySettings): TlsFiles | undefined {
  const { ca: caFile, cert: certFile, key: keyFile } = tls;
  if (caFile !== undefined && certFile !== undefined && keyFile !== undefined) return { caFile, certFile, keyFile };
  const missing = (['ca', 'cert', 'key'] as const).filter((name) => tls[name] === undefined);
  if (mode === 'open' && missing.length === 3) return undefined;
  const subject = mode === 'secured' ? 'security.mode = secured requires' : 'TLS also requires';
  const names = missing.map((name) => `security.tls.${name}`).join(', ');
  throw new DomainError('INVALID_CONFIG', `${subject} ${names}: create the files with "fleetmq certs"`);
}

/** @throws DomainError INVALID_CONFIG for incomplete OIDC settings, or a provider whose keys could be forged in transit. */
export function checkOidcSettings({ oidc }: SecuritySettings): void {
  const invalid = (text: string) => new DomainError('INVALID_CONFIG', text);
  const dependent = (['audience', 'jwks-url', 'ca', 'token-file', 'client-id'] as const).find(
    (name) => oidc[name] !== undefined,
  );
  if (oidc.issuer === undefined && dependent !== undefined) {
    throw invalid(`security.oidc.${dependent} requires security.oidc.issuer`);
  }
  if (oidc.issuer !== undefined && oidc.audience === undefined) {
    throw invalid(
      'security.oidc.issuer requires security.oidc.audience, or tokens for any application would be accepted',
    );
  }
  const name = oidc['jwks-url'] === undefined ? 'issuer' : 'jwks-url';
  const source = URL.parse(oidc[name] ?? '');
  if (source?.protocol === 'http:' && !/^(localhost|127(\.\d+){3}|\[::1\])$/.test(source.hostname)) {
    throw invalid(`security.oidc.${name} must be an https:// URL unless the provider runs on this machine`);
  }
}

/** Throws UNIMPLEMENTED for the secured mode. For programs that support only open mode. */
export function requireOpenMode({ mode }: Pick<SecuritySettings, 'mode'>): void {
  if (mode === 'open') return;
  const text = `security.mode = ${mode} is not implemented: set it to open and run on a private network`;
  throw new DomainError('UNIMPLEMENTED', text);
}

export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile?: string | undefined;
}
