/**
 * Reads the certificates and keys of Java's JKS and PKCS12 stores. A store is recognized by its content, whatever type is
 * declared, as Java does since version 8u60. Errors never quote a password.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import jks from 'jks-js';
import forge from 'node-forge';
import type { UsageError } from '../failure.ts';
import { shellWord } from '../output/escape.ts';
import { invalidProperty } from './properties.ts';

export interface Store {
  /** The prefix of the properties that describe it. */
  readonly name: 'ssl.truststore' | 'ssl.keystore';
  readonly path: string;
  readonly bytes: Buffer;
  /** Empty if none was given. A JKS store is then read without checking its integrity, as in Java. */
  readonly password: string;
}

/** Both are PEM text, and `cert` begins with the key's own certificate. */
interface Identity {
  readonly key: string;
  readonly cert: string;
}

const jksMagic = 'feedfeed';
const derSequence = 0x30;

/** Returns PEM text. It is never empty, because TLS would then trust the public CAs instead. */
export function trustedCertificates(store: Store): string {
  const certificates = isJks(store)
    ? readJks(store).flatMap((entry) => ('cert' in entry ? [entry.cert] : entry.chain.slice(0, 1)).map(jksCertificate))
    : readPkcs12(store).certificates;
  if (certificates.length > 0) return certificates.join('');
  throw invalidProperty(
    `${store.name}.location has no certificate`,
    "name the store that has the CA of Kafka's brokers",
  );
}

/**
 * Returns the store's first private key. Only JKS can protect it with a password of its own. If there is none, Java connects
 * without a client certificate.
 */
export function storedIdentity(store: Store, keyPassword: string): Identity | undefined {
  return isJks(store) ? jksIdentity(store, keyPassword) : pkcs12Identity(store);
}

function isJks({ bytes }: Store): boolean {
  return bytes.toString('hex', 0, 4) === jksMagic;
}

function readJks(store: Store): ReturnType<typeof jks.parseJks> {
  try {
    return jks.parseJks(store.bytes, store.password);
  } catch (error) {
    throw unreadable(store, error, 'that the file is intact');
  }
}

function jksCertificate({ value }: { readonly value: Buffer }): X509Certificate {
  try {
    return new X509Certificate(value);
  } catch {
    throw invalidProperty('a JKS store has a corrupt certificate', 'copy the file again');
  }
}

function jksIdentity(store: Store, keyPassword: string): Identity | undefined {
  const entry = readJks(store).find((each) => 'chain' in each);
  if (entry === undefined) return undefined;
  const cert = entry.chain.map(jksCertificate).join('');
  try {
    return { key: jks.decrypt(entry.protectedPrivateKey, keyPassword), cert };
  } catch {
    throw invalidProperty(
      `the private key in ${store.name}.location cannot be decrypted`,
      `check ssl.key.password; if the key is neither RSA nor EC, ${conversionAdvice(store)}`,
    );
  }
}

function pkcs12Identity(store: Store): Identity | undefined {
  const { key, certificates } = readPkcs12(store);
  if (key === undefined) return undefined;
  const own = certificates.find((each) => each.checkPrivateKey(createPrivateKey(key)));
  if (own === undefined) return undefined;
  // The store has no order, and may have unrelated certificates. This loop also visits the issuers that it adds.
  const chain = new Set([own]);
  for (const certificate of chain) {
    const issuer = certificates.find((each) => certificate.checkIssued(each));
    if (issuer !== undefined) chain.add(issuer);
  }
  return { key, cert: [...chain].join('') };
}

function readPkcs12(store: Store): { key: string | undefined; certificates: X509Certificate[] } {
  if (store.bytes[0] !== derSequence)
    throw invalidProperty(
      `${store.name}.location must be a PEM file, or a JKS or PKCS12 store`,
      `check the path; if it is a store of another type, ${conversionAdvice(store)}`,
    );
  try {
    const bags = decryptPkcs12(store).safeContents.flatMap(({ safeBags }) => safeBags);
    const keyBag = bags.find((bag) => 'key' in bag);
    return { key: keyBag && bagKey(keyBag), certificates: bags.filter((bag) => 'cert' in bag).map(bagCertificate) };
  } catch (error) {
    throw unreadable(
      store,
      error,
      `that the file is intact; if its algorithm is not supported, ${conversionAdvice(store)}`,
    );
  }
}

function decryptPkcs12({ bytes, password }: Store): forge.pkcs12.Pkcs12Pfx {
  const pfx = forge.asn1.fromDer(bytes.toString('latin1'));
  try {
    return forge.pkcs12.pkcs12FromAsn1(pfx, password);
  } catch (error) {
    const utf8 = Buffer.from(password).toString('latin1');
    if (utf8 === password) throw error;
    // AES takes the password as UTF-8 and the MAC as UTF-16, but the library has one form for both. So the MAC is left out.
    return forge.pkcs12.pkcs12FromAsn1({ ...pfx, value: pfx.value.slice(0, 2) }, utf8);
  }
}

/** The library decodes only RSA, and leaves any other key or certificate as ASN.1. */
function bagKey({ key, asn1 }: forge.pkcs12.Bag): string {
  return key ? forge.pki.privateKeyToPem(key) : forge.pki.privateKeyInfoToPem(asn1);
}

function bagCertificate({ cert, asn1 }: forge.pkcs12.Bag): X509Certificate {
  const der = forge.asn1.toDer(cert ? forge.pki.certificateToAsn1(cert) : asn1);
  return new X509Certificate(Buffer.from(der.getBytes(), 'latin1'));
}

function unreadable({ name, password }: Store, error: unknown, otherCheck: string): UsageError {
  return invalidProperty(
    `${name}.location cannot be read (${(error as Error).message})`,
    `${password === '' ? 'set' : 'check'} ${name}.password, and check ${otherCheck}`,
  );
}

function conversionAdvice({ name, path }: Store): string {
  const command = `keytool -importkeystore -srckeystore ${shellWord(path)} -destkeystore ${name}.p12 -deststoretype PKCS12`;
  return `convert it with: ${command}, and set ${name}.location=${name}.p12`;
}
