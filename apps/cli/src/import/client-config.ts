/**
 * Turns Kafka's client.properties into connection options. As in Java, only `security.protocol` and `sasl.mechanism` decide
 * which properties apply, and all others are ignored. Errors and warnings never quote a secret.
 */
import { type ConnectionOptions, createSecureContext, type SecureContextOptions } from 'node:tls';
import type { Terminal } from '../terminal.ts';
import { withProviders } from './config-providers.ts';
import { storedIdentity, trustedCertificates } from './key-stores.ts';
import {
  clientEntryOf,
  invalidProperty,
  type Properties,
  parseJaas,
  parseProperties,
  readNamedFile,
  readNamedText,
} from './properties.ts';

const mechanisms = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;
const protocols = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'];
const tlsVersions = ['TLSv1.2', 'TLSv1.3'] as const;

export interface ClientConfig {
  readonly bootstrapServers?: string | undefined;
  readonly clientId?: string | undefined;
  readonly tls?: ConnectionOptions | undefined;
  readonly sasl?: { mechanism: (typeof mechanisms)[number]; username: string; password: string } | undefined;
  readonly warnings?: readonly string[];
}

type Env = Terminal['env'];

/** Java or librdkafka would apply these to a connection with TLS, so ignoring one gets a warning. */
const unappliedTlsNames = [
  'ssl.cipher.suites',
  'ssl.engine.factory.class',
  'ssl.crl.location',
  'enable.ssl.certificate.verification',
];

export function readClientConfig(path: string | undefined, env: Env = {}): ClientConfig {
  if (path === undefined) return {};
  return clientConfigOf(parseProperties(readNamedText('--command-config', path)), env);
}

export function clientConfigOf(written: ReadonlyMap<string, string>, env: Env = {}): ClientConfig {
  const properties = withProviders(written, env);
  const protocol = properties.get('security.protocol')?.toUpperCase();
  if (protocol !== undefined && !protocols.includes(protocol))
    throw invalidProperty('security.protocol is invalid', `set it to one of ${protocols.join(', ')}, without quotes`);
  return {
    bootstrapServers: properties.get('bootstrap.servers'),
    clientId: properties.get('client.id'),
    tls: protocol?.endsWith('SSL') ? tlsOf(properties) : undefined,
    sasl: protocol?.startsWith('SASL') ? saslOf(properties, env) : undefined,
    warnings: warningsOf(written, protocol),
  };
}

function warningsOf(written: ReadonlyMap<string, string>, protocol: string | undefined): string[] {
  const names = [...written.keys()].filter((name) => written.get(name) !== '');
  if (protocol === undefined && names.some((name) => /\b(ssl|sasl|security)[._]/i.test(name)))
    return ['--command-config has security settings but no security.protocol, so neither TLS nor a login is used'];
  if (!protocol?.endsWith('SSL')) return [];
  return names
    .filter((name) => unappliedTlsNames.includes(name))
    .map((name) => `${name} in --command-config is ignored`);
}

/** Without `sasl.jaas.config`, Kafka's tools read the JAAS file that KAFKA_OPTS names. */
function jaasTextOf(properties: Properties, env: Env): string | undefined {
  const inline = properties.get('sasl.jaas.config');
  if (inline || properties.get('sasl.username')) return inline;
  const path = /-Djava\.security\.auth\.login\.config==?(\S+)/.exec(env['KAFKA_OPTS'] ?? '')?.[1];
  return path && clientEntryOf(readNamedText('the JAAS file in KAFKA_OPTS', path));
}

/** `sasl.mechanisms`, `sasl.username` and `sasl.password` are librdkafka's names. */
function saslOf(properties: Properties, env: Env): ClientConfig['sasl'] {
  const wanted = (properties.get('sasl.mechanism') ?? properties.get('sasl.mechanisms'))?.toUpperCase();
  const mechanism = mechanisms.find((each) => each === wanted);
  if (mechanism === undefined)
    throw invalidProperty(
      'sasl.mechanism is missing or not supported',
      `use a listener of Kafka's with one of ${mechanisms.join(', ')}, or with client certificates`,
    );
  const text = jaasTextOf(properties, env);
  const jaas = text ? parseJaas(text) : undefined;
  if (jaas !== undefined && !/(Plain|Scram)LoginModule$/.test(jaas.loginModule))
    throw invalidProperty(
      'the login module in sasl.jaas.config is not supported',
      'use PlainLoginModule or ScramLoginModule',
    );
  if (jaas?.options.get('tokenauth')?.toLowerCase() === 'true')
    throw invalidProperty('delegation tokens are not supported', "use a user's own password");
  const username = jaas?.options.get('username') ?? properties.get('sasl.username');
  const password = jaas?.options.get('password') ?? properties.get('sasl.password');
  if (!username || !password)
    throw invalidProperty('the username or password is missing', 'give both in sasl.jaas.config');
  return { mechanism, username, password };
}

function tlsOf(properties: Properties): ConnectionOptions {
  const algorithm = properties.get('ssl.endpoint.identification.algorithm')?.toLowerCase() ?? 'https';
  if (!['https', '', 'none'].includes(algorithm))
    throw invalidProperty(
      'ssl.endpoint.identification.algorithm is invalid',
      'set it to https, or leave its value empty',
    );
  const options = { ...versionsOf(properties), ...trustOf(properties), ...identityOf(properties) };
  try {
    // Java trusts every certificate of a truststore, even one that is not a root.
    const secureContext = createSecureContext({ ...options, allowPartialTrustChain: true });
    return algorithm === 'https' ? { secureContext } : { secureContext, checkServerIdentity: () => undefined };
  } catch (error) {
    throw invalidProperty(
      `the client certificate cannot be loaded (${(error as Error).message})`,
      'check ssl.key.password, and that the key belongs to the certificate',
    );
  }
}

function versionsOf(properties: Properties): SecureContextOptions {
  const enabled: readonly string[] = properties.get('ssl.enabled.protocols')?.match(/[^\s,]+/g) ?? tlsVersions;
  const newest = properties.get('ssl.protocol') === 'TLSv1.2' ? 'TLSv1.2' : 'TLSv1.3';
  const versions = tlsVersions.filter((each) => enabled.includes(each) && each <= newest);
  const [minVersion, maxVersion = minVersion] = versions;
  if (minVersion === undefined || maxVersion === undefined)
    throw invalidProperty('ssl.enabled.protocols allows no supported version', `include ${tlsVersions.join(' or ')}`);
  return { minVersion, maxVersion };
}

function trustOf(properties: Properties): SecureContextOptions {
  const inline = properties.get('ssl.truststore.certificates');
  if (inline) return { ca: pemOf(inline, 'CERTIFICATE', 'ssl.truststore.certificates') };
  const name = properties.get('ssl.ca.location') ? 'ssl.ca.location' : 'ssl.truststore.location';
  const path = properties.get(name);
  if (!path) return {};
  const bytes = readNamedFile(name, path);
  if (bytes.includes('-----BEGIN')) return { ca: pemOf(bytes.toString('latin1'), 'CERTIFICATE', name) };
  const password = properties.get('ssl.truststore.password') ?? '';
  return { ca: trustedCertificates({ name: 'ssl.truststore', path, bytes, password }) };
}

function identityOf(properties: Properties): SecureContextOptions {
  const keyPassword = properties.get('ssl.key.password');
  const pemIdentity = (key: string, chain: string, name: string): SecureContextOptions => ({
    key: pemOf(key, 'PRIVATE KEY', name),
    cert: pemOf(chain, 'CERTIFICATE', name),
    ...(keyPassword && { passphrase: keyPassword }),
  });
  const textOf = (inline: string, location: string): string => {
    const path = properties.get(location);
    return path ? readNamedFile(location, path).toString('latin1') : (properties.get(inline) ?? '');
  };
  const key = textOf('ssl.keystore.key', 'ssl.key.location');
  const chain = textOf('ssl.keystore.certificate.chain', 'ssl.certificate.location');
  if (key !== '' || chain !== '') return pemIdentity(key, chain, 'the client certificate');

  const name = 'ssl.keystore.location';
  const path = properties.get(name);
  if (!path) return {};
  const store = readNamedFile(name, path);
  if (store.includes('-----BEGIN')) return pemIdentity(store.toString('latin1'), store.toString('latin1'), name);
  const password = properties.get('ssl.keystore.password') ?? keyPassword ?? '';
  const pkcs12 = { pfx: store, passphrase: password };
  if (isLoadable(pkcs12)) return pkcs12;
  return storedIdentity({ name: 'ssl.keystore', path, bytes: store, password }, keyPassword || password) ?? {};
}

/** OpenSSL knows more of PKCS12's new algorithms than the library does, but refuses the old ones. */
function isLoadable(options: SecureContextOptions): boolean {
  try {
    createSecureContext(options);
    return true;
  } catch {
    return false;
  }
}

/** A properties file joins the lines of an inline PEM text, and OpenSSL needs them back. */
function pemOf(text: string, kind: string, name: string): string {
  const blocks = [...text.matchAll(/-----BEGIN ([A-Z ]+)-----(.*?)-----END \1-----/gs)]
    .filter(([, label]) => label?.endsWith(kind))
    .map(([whole, label, body = '']) => {
      if (body.includes('Proc-Type:')) return `${whole}\n`;
      return `-----BEGIN ${label}-----\n${body.replace(/\s/g, '').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;
    });
  if (blocks.length === 0)
    throw invalidProperty(`${name} has no ${kind.toLowerCase()} in PEM format`, 'check its BEGIN and END lines');
  return blocks.join('');
}
