/**
 * Generates test certificates on demand, so that the repository holds no keys and none can expire. They are X.509 v3,
 * encoded directly in DER (RFC 5280), use ECDSA on P-256 and are valid for a day. In production, the operator provides
 * the certificates.
 */
import { createPrivateKey, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';
import { isIP } from 'node:net';

export interface TestCertificate {
  readonly cert: string;
  readonly key: string;
}

export interface TestCertificateOptions {
  readonly commonName: string;
  /** The subject's names before the common name. Each maps OIDs, in hex, to their values. */
  readonly otherNames?: readonly Readonly<Record<string, string>>[];
  /** DNS names and IPv4 addresses. Default: localhost and 127.0.0.1. */
  readonly names?: readonly string[];
  /** The signing CA. Without one, the certificate is a self-signed CA. */
  readonly issuer?: TestCertificate & { readonly commonName: string };
  /** Together with `issuer`, creates an intermediate CA. */
  readonly isCa?: boolean;
}

export function makeTestCertificate(
  options: TestCertificateOptions,
): TestCertificate & { readonly commonName: string } {
  const { commonName, issuer, names = ['localhost', '127.0.0.1'] } = options;
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const signer = issuer === undefined ? privateKey : createPrivateKey(issuer.key);
  const body = sequence(
    explicit(0, integer(Buffer.from([2]))),
    integer(Buffer.concat([Buffer.from([1]), randomBytes(8)])),
    signatureAlgorithm,
    distinguishedName(issuer?.commonName ?? commonName),
    sequence(time(-3_600_000), time(86_400_000)),
    distinguishedName(commonName, options.otherNames),
    publicKey.export({ type: 'spki', format: 'der' }),
    explicit(3, sequence(basicConstraints(options.isCa ?? issuer === undefined), subjectAlternativeNames(names))),
  );
  const der = sequence(body, signatureAlgorithm, bitString(signWith(signer, body)));
  const lines = der.toString('base64').replace(/(.{64})/g, '$1\n');
  return {
    commonName,
    cert: `-----BEGIN CERTIFICATE-----\n${lines.trimEnd()}\n-----END CERTIFICATE-----\n`,
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
  };
}

function signWith(key: KeyObject, bytes: Buffer): Buffer {
  return sign('sha256', bytes, key);
}

function element(tag: number, ...contents: Uint8Array[]): Buffer {
  const content = Buffer.concat(contents);
  const { length } = content;
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...size]), content]);
}

const sequence = (...contents: Uint8Array[]): Buffer => element(0x30, ...contents);
const explicit = (number: number, content: Uint8Array): Buffer => element(0xa0 + number, content);
const integer = (bytes: Uint8Array): Buffer => element(0x02, bytes);
const bitString = (bytes: Uint8Array): Buffer => element(0x03, Buffer.from([0]), bytes);
const oid = (hex: string): Buffer => element(0x06, Buffer.from(hex, 'hex'));

/** ecdsa-with-SHA256 */
const signatureAlgorithm = sequence(oid('2a8648ce3d040302'));

function distinguishedName(commonName: string, otherNames: TestCertificateOptions['otherNames'] = []): Buffer {
  const attribute = ([type, value]: [string, string]): Buffer => sequence(oid(type), element(0x0c, Buffer.from(value)));
  const names = [...otherNames, { '550403': commonName }];
  return sequence(...names.map((name) => element(0x31, ...Object.entries(name).map(attribute))));
}

function time(offsetMs: number): Buffer {
  const text = new Date(Date.now() + offsetMs).toISOString();
  return element(0x18, Buffer.from(`${text.replace(/[-:T]|\.\d+/g, '')}`));
}

function basicConstraints(isCa: boolean): Buffer {
  const value = sequence(...(isCa ? [element(0x01, Buffer.from([0xff]))] : []));
  return sequence(oid('551d13'), element(0x01, Buffer.from([0xff])), element(0x04, value));
}

function subjectAlternativeNames(names: readonly string[]): Buffer {
  const entries = names.map((name) =>
    isIP(name) === 4 ? element(0x87, Buffer.from(name.split('.').map(Number))) : element(0x82, Buffer.from(name)),
  );
  return sequence(oid('551d11'), element(0x04, sequence(...entries)));
}
