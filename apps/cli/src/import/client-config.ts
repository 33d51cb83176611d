/**
 * Turns Kafka's client.properties into connection options. A security setting is either applied or refused, and the settings
 * of producers and consumers are ignored. Errors never quote a secret.
 */
import { readFileSync } from 'node:fs';
import { type ConnectionOptions, createSecureContext, type SecureContextOptions } from 'node:tls';
import { UsageError } from '../failure.ts';
import { shellWord } from '../output/escape.ts';
import { decodeProperties, parseJaas, parseProperties } from './properties.ts';

const mechanisms = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;
const protocols = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'];
const tlsVersions = ['TLSv1.2', 'TLSv1.3'] as const;

export interface ClientConfig {
  readonly bootstrapServers?: string | undefined;
  readonly clientId?: string | undefined;
  readonly tls?: ConnectionOptions | undefined;
  readonly sasl?: { mechanism: (typeof mechanisms)[number]; username: string; password: string } | undefined;
}

type Properties = ReadonlyMap<string, string>;

const securityName = /^(ssl|sasl|security|config\.providers|enable\.ssl)\b/i;
const supportedName =
  /^(security\.protocol|sasl\.(mechanisms?|jaas\.config|username|password)|ssl\.(protocol|enabled\.protocols|endpoint\.identification\.algorithm|key\.password|(ca|certificate|key)\.location|truststore\.(type|location|password|certificates)|keystore\.(type|location|password|key|certificate\.chain)))$/;
const jksMagic = 0xfeed_feed;

export function readClientConfig(path: string | undefined): ClientConfig {
  if (path === undefined) return {};
  return clientConfigOf(parseProperties(decodeProperties(readFile('--command-config', path))));
}

export function clientConfigOf(properties: Properties): ClientConfig {
  const used = [...properties].filter(([name, value]) => securityName.test(name) && value !== '').map(([name]) => name);
  const unsupported = used.find((name) => !supportedName.test(name));
  if (unsupported !== undefined)
    throw invalid(`${unsupported} is not supported`, 'remove it, and use TLS, PLAIN, SCRAM or a client certificate');
  const protocol = properties.get('security.protocol')?.toUpperCase();
  if (protocol === undefined && used.length > 0)
    throw invalid(`${used[0]} has no effect without security.protocol`, `set it to one of ${protocols.join(', ')}`);
  if (protocol !== undefined && !protocols.includes(protocol))
    throw invalid('security.protocol is invalid', `set it to one of ${protocols.join(', ')}`);
  return {
    bootstrapServers: properties.get('bootstrap.servers'),
    clientId: properties.get('client.id'),
    tls: protocol?.endsWith('SSL') ? tlsOf(properties) : undefined,
    sasl: protocol?.startsWith('SASL') ? saslOf(properties) : undefined,
  };
}

/** `sasl.mechanisms`, `sasl.username` and `sasl.password` are librdkafka's names. */
function saslOf(properties: Properties): ClientConfig['sasl'] {
  const wanted = (properties.get('sasl.mechanism') ?? properties.get('sasl.mechanisms'))?.toUpperCase();
  const mechanism = mechanisms.find((each) => each === wanted);
  if (mechanism === undefined)
    throw invalid('sasl.mechanism is missing or not supported', `set it to one of ${mechanisms.join(', ')}`);
  const text = properties.get('sasl.jaas.config');
  const jaas = text ? parseJaas(text) : undefined;
  if (jaas !== undefined && !/(Plain|Scram)LoginModule$/.test(jaas.loginModule))
    throw invalid('the login module in sasl.jaas.config is not supported', 'use PlainLoginModule or ScramLoginModule');
  if (jaas?.options.get('tokenauth')?.toLowerCase() === 'true')
    throw invalid('delegation tokens are not supported', "use a user's own password");
  const username = jaas?.options.get('username') ?? properties.get('sasl.username');
  const password = jaas?.options.get('password') ?? properties.get('sasl.password');
  if (!username || !password) throw invalid('the username or password is missing', 'give both in sasl.jaas.config');
  return { mechanism, username, password };
}

function tlsOf(properties: Properties): ConnectionOptions {
  const algorithm = properties.get('ssl.endpoint.identification.algorithm')?.toLowerCase() ?? 'https';
  if (!['https', '', 'none'].includes(algorithm))
    throw invalid('ssl.endpoint.identification.algorithm is invalid', 'set it to https, or leave its value empty');
  const options = { ...versionsOf(properties), ...trustOf(properties), ...identityOf(properties) };
  try {
    const secureContext = createSecureContext(options);
    return algorithm === 'https' ? { secureContext } : { secureContext, checkServerIdentity: () => undefined };
  } catch (error) {
    throw invalid(
      `the client certificate cannot be loaded (${(error as Error).message})`,
      'check ssl.keystore.password and ssl.key.password; convert a PKCS12 file with old ciphers by: openssl pkcs12 -legacy -nodes -in FILE -out client.pem',
    );
  }
}

function versionsOf(properties: Properties): SecureContextOptions {
  const enabled = properties.get('ssl.enabled.protocols')?.split(/\s*,\s*/) ?? tlsVersions;
  const newest = properties.get('ssl.protocol') === 'TLSv1.2' ? 'TLSv1.2' : 'TLSv1.3';
  const versions = tlsVersions.filter((each) => enabled.includes(each) && each <= newest);
  const [minVersion, maxVersion = minVersion] = versions;
  if (minVersion === undefined || maxVersion === undefined)
    throw invalid('ssl.enabled.protocols allows no supported version', `include ${tlsVersions.join(' or ')}`);
  return { minVersion, maxVersion };
}

/** Stores are recognized by their content, because a file named .jks is often PKCS12. */
function trustOf(properties: Properties): SecureContextOptions {
  const inline = properties.get('ssl.truststore.certificates');
  if (inline) return { ca: pemOf(inline, 'CERTIFICATE', 'ssl.truststore.certificates') };
  const name = properties.get('ssl.ca.location') ? 'ssl.ca.location' : 'ssl.truststore.location';
  const path = properties.get(name);
  if (!path) return {};
  const text = readFile(name, path).toString('latin1');
  if (text.includes('-----BEGIN')) return { ca: pemOf(text, 'CERTIFICATE', name) };
  throw invalid(
    `${name} must be a PEM file`,
    `convert it with: keytool -list -rfc -keystore ${shellWord(path)} -storepass PASSWORD > ca.pem, and set ${name}=ca.pem`,
  );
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
    return path ? readFile(location, path).toString('latin1') : (properties.get(inline) ?? '');
  };
  const key = textOf('ssl.keystore.key', 'ssl.key.location');
  const chain = textOf('ssl.keystore.certificate.chain', 'ssl.certificate.location');
  if (key !== '' || chain !== '') return pemIdentity(key, chain, 'the client certificate');

  const name = 'ssl.keystore.location';
  const path = properties.get(name);
  if (!path) return {};
  const store = readFile(name, path);
  if (store.includes('-----BEGIN')) return pemIdentity(store.toString('latin1'), store.toString('latin1'), name);
  if (store.length >= 4 && store.readUInt32BE(0) === jksMagic) {
    const command = `keytool -importkeystore -srckeystore ${shellWord(path)} -destkeystore client.p12 -deststoretype PKCS12`;
    throw invalid(`${name} must be a PEM or PKCS12 file`, `convert it with: ${command}, and set ${name}=client.p12`);
  }
  return { pfx: store, passphrase: properties.get('ssl.keystore.password') ?? keyPassword ?? '' };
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
    throw invalid(`${name} has no ${kind.toLowerCase()} in PEM format`, 'check its BEGIN and END lines');
  return blocks.join('');
}

function readFile(name: string, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new UsageError(`cannot read ${name}: ${(error as Error).message}`, 'check the path and its permissions');
  }
}

function invalid(message: string, advice: string): UsageError {
  return new UsageError(`in --command-config, ${message}`, advice);
}
