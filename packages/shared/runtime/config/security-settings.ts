/** The `security` section of each service. Its settings name files, so that no secret is ever part of the configuration. */
import { DomainError } from '@fleetmq/shared';
import { z } from 'zod';
import { setting } from './setting-types.ts';

const text = z.string().min(1);
const url = z.url({ protocol: /^https?$/, error: 'expected a URL, such as https://login.example.com' });
const hostName = z.string().regex(/^(\*|[\w.-]+)$/, 'expected a host name without a scheme or port, or *');

const common = {
  // It has no default, so that running without authentication is an explicit choice.
  mode: z
    .enum(['open', 'secured'])
    .describe('[`secured`](docs/operating/security.md) or `open`, the same on all nodes.'),
  'allowed-hosts': setting
    .list(hostName)
    .optional()
    .describe(
      'Further host names by which browsers may reach a listener without logins or TLS, despite the ' +
        '[DNS rebinding guard](docs/operating/browser-access.md#host-names). `*` allows any.',
    ),
  tls: z
    .strictObject({
      ca: text
        .optional()
        .describe(
          "PEM file with the cluster's CA, or with several during a rotation. Secured mode requires `ca`, `cert` and " +
            '`key`. In open mode, they enable [TLS](docs/operating/tls.md) without any login.',
        ),
      cert: text.optional().describe("PEM file with this node's certificate, followed by any intermediate CAs."),
      key: text.optional().describe("PEM file with the private key of this node's certificate."),
      'reload-ms': setting
        .duration({ default: '10s', min: '10ms', max: '1h' })
        .describe('How often certificate files are checked for changes.'),
    })
    .prefault({}),
};

/** For gateways and brokers, which authenticate clients. */
export const securitySettings = z.strictObject({
  ...common,
  'session-ms': setting
    .duration({ default: '1h', min: '1s', max: '7d' })
    .describe('Lifetime of the token that a login returns.'),
  'token-max-ms': setting
    .duration({ default: '24h', min: '1s', max: '7d' })
    .describe('The longest lifetime that a caller can request for a token.'),
  oidc: z
    .strictObject({
      issuer: url
        .optional()
        .describe(
          'Accepts [OIDC](docs/operating/security.md#oidc) tokens with this `iss` claim. Set both `issuer` and ' +
            '`audience`, or neither.',
        ),
      audience: text
        .optional()
        .describe('Must appear in the `aud` claim of tokens, or be the `client_id` of those without one.'),
      'jwks-url': url
        .optional()
        .describe("Where the provider publishes its keys. By default, the issuer's discovery document says where."),
      ca: text
        .optional()
        .describe(
          "PEM file with the CA of the provider's certificate. By default, the system's and Node's CAs are trusted.",
        ),
      'token-file': text
        .optional()
        .describe(
          "File with a bearer token, as Kubernetes' API server requires. It is read for each fetch of the provider's " +
            'keys.',
        ),
      'principal-claim': text.default('sub').describe('The claim that names the user.'),
      'groups-claim': text.default('groups').describe("The claim that names the user's groups."),
      'client-id': text.optional().describe('The OAuth client that `ListLoginMethods` offers to interactive clients.'),
      scopes: setting
        .list(text)
        .default(['openid'])
        .describe('The OAuth scopes that `ListLoginMethods` offers to interactive clients.'),
    })
    .prefault({}),
});

export const controllerSecuritySettings = z.strictObject({
  ...common,
  'confirm-open': z
    .boolean()
    .default(false)
    .describe(
      'Lets data that has been secured [start in open mode](docs/operating/security.md#returning-to-open-mode). ' +
        'One start is enough, and secured mode refuses it.',
    ),
  bootstrap: z
    .strictObject({
      user: text.default('admin').describe('The first administrator, who is created if the cluster has no users.'),
      'password-file': text.optional().describe("File with the first administrator's password."),
      reset: z
        .boolean()
        .default(false)
        .describe(
          "[Restores](docs/operating/runbooks.md#the-administrators-password-is-lost) the first administrator's " +
            'password and ACLs when this controller first leads, even if the cluster has users.',
        ),
    })
    .prefault({}),
});

export type SecuritySettings = z.output<typeof securitySettings>;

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

export interface TlsFiles {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile?: string | undefined;
}
