/** Validates the `tls` option of the Node client. No message ever quotes a key. */
import { createSecureContext } from 'node:tls';
import { DomainError } from '@fleetmq/shared';
import { checkOptions, is, type Rules } from '../options/check-options.ts';
import type { Pem, TlsOptions } from '../options/tls.ts';

interface CheckedTls {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly servername?: string;
}

export const tlsRule = is.secret(is.rule('an object such as { ca }', (value) => typeof value === 'object'));

const pemRule = is.secret(
  is.rule(
    'the contents of a PEM file, not its path',
    (value) => (typeof value === 'string' || ArrayBuffer.isView(value)) && toText(value as Pem).includes('-----BEGIN '),
  ),
);

const rules: Rules<TlsOptions> = {
  ca: { ...pemRule, accepts: (value) => [value].flat().length > 0 && [value].flat().every(pemRule.accepts) },
  cert: pemRule,
  key: pemRule,
  servername: is.rule('a DNS name', (value) => typeof value === 'string' && /^(?![\d.]+$)[\w.-]+$/.test(value)),
};

/** Throws INVALID_CONFIG, also for a key that does not match its certificate. */
export function checkTls(options: TlsOptions): CheckedTls {
  const { ca, cert, key, servername } = checkOptions('tls', options, rules);
  if ((cert === undefined) !== (key === undefined)) {
    throw new DomainError('INVALID_CONFIG', 'tls needs both cert and key, or neither');
  }
  const checked: CheckedTls = {
    ...(ca !== undefined && { ca: [ca].flat().map(toText).join('\n') }),
    ...(cert !== undefined && key !== undefined && { cert: toText(cert), key: toText(key) }),
    ...(servername !== undefined && { servername }),
  };
  if (checked.ca?.includes('CERTIFICATE-----') === false) {
    throw new DomainError('INVALID_CONFIG', 'tls.ca contains no certificate');
  }
  try {
    createSecureContext(checked);
  } catch (cause) {
    const { reason, message } = cause as Error & { readonly reason?: string };
    const text = `tls.cert and tls.key are not a certificate and its unencrypted key: ${reason ?? message}`;
    throw new DomainError('INVALID_CONFIG', text, { cause });
  }
  return checked;
}

function toText(pem: Pem): string {
  return typeof pem === 'string' ? pem : new TextDecoder().decode(pem);
}
