/**
 * Creates a CA and issues certificates for nodes and clients: ECDSA on P-256, with the extensions that RFC 5280 requires
 * and strict verifiers such as Python's check. A client's certificate has no host names and cannot act as a server.
 */
import { createPrivateKey, generateKeyPairSync, webcrypto, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { DomainError } from '@fleetmq/shared';
import { type NodeIdentity, nodeUriOf } from '@fleetmq/shared/runtime/identity';
import type * as X509 from '@peculiar/x509';

/** A certificate and its private key, as PEM text. */
export interface Certificate {
  readonly cert: string;
  readonly key: string;
}

/** The certificate of a CA, with the key that signs. */
export type Authority = Certificate;

interface Validity {
  /** Default: ten years for a CA, and one year otherwise. A certificate never outlives its CA. */
  readonly validForMs?: number | undefined;
}

interface NodeRequest extends Validity {
  readonly node: NodeIdentity;
  /** The DNS names and IP addresses that others connect to. */
  readonly hosts: readonly string[];
}

interface ClientRequest extends Validity {
  /** The common name, which makes the principal `User:CN=NAME`. */
  readonly client: string;
}

export type CertificateRequest = NodeRequest | ClientRequest;

const yearMs = 365 * 86_400_000;
/** Certificates are backdated, so that a machine whose clock is behind accepts a new one. */
const clockSkewMs = 3_600_000;
/** X.509 dates have four-digit years. */
const lastDateMs = Date.UTC(9999, 11, 31);
const ecdsa = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

interface AuthorityOptions extends Validity {
  readonly name?: string;
  /** Default: an hour ago. */
  readonly validFrom?: Date;
}

/** @throws DomainError INVALID_REQUEST for an invalid name. */
export async function createAuthority(options: AuthorityOptions = {}): Promise<Authority> {
  const { name = 'FleetMQ CA', validForMs = 10 * yearMs } = options;
  const nowMs = Date.now();
  const x509 = await loadX509();
  const { key, publicKey } = newKey();
  const subject = subjectOf(x509, name);
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: subject,
    notBefore: options.validFrom ?? new Date(nowMs - clockSkewMs),
    notAfter: new Date(Math.min(nowMs + validForMs, lastDateMs)),
    publicKey,
    signingKey: await signingKeyOf(key),
    signingAlgorithm: ecdsa,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
    ],
  });
  return { cert: `${certificate.toString('pem')}\n`, key };
}

/** @throws DomainError INVALID_REQUEST for an invalid name or host, and INVALID_CONFIG if the CA cannot sign. */
export async function issueCertificate(authority: Authority, request: CertificateRequest): Promise<Certificate> {
  const { validForMs = yearMs } = request;
  const nowMs = Date.now();
  const { validToDate, ca } = new X509Certificate(authority.cert);
  if (!ca) throw new DomainError('INVALID_CONFIG', 'the signing certificate is not a CA');
  if (validToDate.getTime() <= nowMs) {
    throw new DomainError('INVALID_CONFIG', `the CA expired at ${validToDate.toISOString()}: create a new one`);
  }
  const x509 = await loadX509();
  const issuer = new x509.X509Certificate(authority.cert);
  const { key, publicKey } = newKey();
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
  const isNode = 'node' in request;
  const issuerKeyId = issuer.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  const certificate = await x509.X509CertificateGenerator.create({
    subject: subjectOf(x509, isNode ? nodeNameOf(request.node) : request.client),
    issuer: issuer.subjectName,
    notBefore: new Date(nowMs + Math.min(0, validForMs) - clockSkewMs),
    notAfter: new Date(Math.min(nowMs + validForMs, validToDate.getTime())),
    publicKey,
    signingKey: await signingKeyOf(authority.key),
    signingAlgorithm: ecdsa,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(isNode ? [serverAuth, clientAuth] : [clientAuth]),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      ...(issuerKeyId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(issuerKeyId)]),
      ...(isNode ? [new x509.SubjectAlternativeNameExtension(alternativeNamesOf(request))] : []),
    ],
  });
  return { cert: `${certificate.toString('pem')}\n`, key };
}

/** `broker-1` or `gateway`: a node's common name and the name of its files. */
export function nodeNameOf({ role, id }: NodeIdentity): string {
  return id === undefined ? role : `${role}-${id}`;
}

/** The library is slow to load and needs a global polyfill, so only code that issues a certificate loads it. */
async function loadX509(): Promise<typeof X509> {
  await import('reflect-metadata');
  return await import('@peculiar/x509');
}

function newKey(): { readonly key: string; readonly publicKey: Uint8Array<ArrayBuffer> } {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: ecdsa.namedCurve });
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
    publicKey: new Uint8Array(publicKey.export({ type: 'spki', format: 'der' })),
  };
}

async function signingKeyOf(pem: string): Promise<CryptoKey> {
  const key = createPrivateKey(pem);
  if (key.asymmetricKeyDetails?.namedCurve !== 'prime256v1') {
    throw new DomainError('INVALID_CONFIG', "the CA's key is not ECDSA P-256: issue with the tool that created the CA");
  }
  const der = key.export({ type: 'pkcs8', format: 'der' });
  return (await webcrypto.subtle.importKey('pkcs8', der, ecdsa, false, ['sign'])) as CryptoKey;
}

function subjectOf(x509: typeof X509, commonName: string): X509.Name {
  // RFC 5280 limits a common name to 64 characters.
  if (!/^\P{C}{1,64}$/u.test(commonName) || commonName !== commonName.trim()) {
    const expected = 'expected 1 to 64 printable characters, without spaces at either end';
    throw new DomainError('INVALID_REQUEST', `invalid name ${JSON.stringify(commonName)}: ${expected}`);
  }
  // The library would interpret quotes, backslashes and a leading # in a plain string.
  return new x509.Name([{ CN: [{ utf8String: commonName }] }]);
}

function alternativeNamesOf({ node, hosts }: NodeRequest): X509.JsonGeneralName[] {
  return [{ type: 'url', value: nodeUriOf(node) }, ...[...new Set(hosts)].map(hostNameOf)];
}

function hostNameOf(host: string): X509.JsonGeneralName {
  const address = host.replace(/^\[(.*)\]$/, '$1');
  if (isIP(address) === 4) return { type: 'ip', value: address };
  // A URL spells an embedded IPv4 address in hexadecimal, and refuses a zone.
  const ipv6 = URL.parse(`http://[${address}]`)?.hostname.slice(1, -1);
  if (isIP(address) === 6 && ipv6 !== undefined) return { type: 'ip', value: ipv6 };
  const name = /[/:?#@\\%]/.test(host) ? '' : domainToASCII(host);
  if (isIP(name) === 0 && /^(\*\.)?[\w-]{1,63}(\.[\w-]{1,63})*$/.test(name)) return { type: 'dns', value: name };
  const expected = 'expected a DNS name or an IP address, without a scheme or port';
  throw new DomainError('INVALID_REQUEST', `invalid host ${JSON.stringify(host)}: ${expected}`);
}
