/**
 * Opens a client's TCP or TLS socket, and explains why a connection could not be established. OpenSSL's errors rarely name
 * the remedy, and a server that rejects a client certificate or gets plaintext just closes the connection.
 */
import * as net from 'node:net';
import * as tls from 'node:tls';
import { type ConnectionFault, DomainError } from '@fleetmq/shared';
import { asTrustAnchors, hostsOf } from '@fleetmq/shared/runtime/identity';
import { SharedLookups } from './shared-lookups.ts';

/** A client's TLS options, in Node's own format. Certificates and keys are PEM. */
export type ClientTls = Pick<tls.ConnectionOptions, 'ca' | 'cert' | 'key' | 'servername' | 'checkServerIdentity'>;

const { lookup } = new SharedLookups();

export function openSocket(url: URL, options: ClientTls = {}): net.Socket {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  if (url.protocol === 'http:') return net.connect({ host, port: Number(url.port || 80), lookup });
  if (url.protocol !== 'https:') throw new DomainError('INVALID_CONFIG', `${url.href} is neither http:// nor https://`);
  const servername = options.servername ?? (net.isIP(host) === 0 ? host : undefined);
  // A private CA also signs clients, who choose their common names, so only SANs may identify its servers.
  const byDefault = options.ca === undefined ? tls.checkServerIdentity : checkHost;
  try {
    return tls.connect({
      ...options,
      ...(options.ca !== undefined && { ca: [options.ca].flat().map((pem) => asTrustAnchors(String(pem))) }),
      host,
      port: Number(url.port || 443),
      lookup,
      minVersion: 'TLSv1.2',
      ALPNProtocols: ['h2'],
      ...(servername !== undefined && { servername }),
      checkServerIdentity: options.checkServerIdentity ?? byDefault,
    });
  } catch (error) {
    throw new DomainError('INVALID_CONFIG', `invalid TLS options: ${reasonOf(error as Error)}`, { cause: error });
  }
}

/** Like Node's `checkServerIdentity`, but never falls back to the common name (RFC 9525). */
export function checkHost(host: string, certificate: tls.PeerCertificate): Error | undefined {
  const withoutSubject = { ...certificate, subject: {} as tls.Certificate };
  if (tls.checkServerIdentity(host, withoutSubject) === undefined) return undefined;
  const hosts = hostsOf({ subjectAltName: certificate.subjectaltname });
  const has =
    hosts.length === 0 ? 'it has no subject alternative name (SAN) for a host' : `it is for ${hosts.join(', ')}`;
  const error = new Error(`the certificate is not valid for ${host}: ${has}`);
  return Object.assign(error, { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
}

/** OpenSSL puts its whole error queue into the message, and the readable part into `reason`. */
export function reasonOf(failure: Error & { readonly reason?: unknown }): string {
  return typeof failure.reason === 'string' ? failure.reason : failure.message;
}

const untrusted = "the server's certificate is not signed by a trusted CA; configure the CA that issued it";
const oldVersion = 'the server does not support TLS 1.2 or later';

interface Explanation {
  readonly fault: ConnectionFault;
  readonly text: string;
}

const explanations: readonly (readonly [code: RegExp, fault: ConnectionFault, text: string])[] = [
  [/^CERT_HAS_EXPIRED$/, 'server-certificate-dates', "the server's certificate or its CA has expired"],
  [
    /^CERT_NOT_YET_VALID$/,
    'server-certificate-dates',
    "the server's certificate is not valid yet, or its CA is not; check the clocks of both machines",
  ],
  [
    /SELF_SIGNED_CERT|UNABLE_TO_VERIFY_LEAF_SIGNATURE|UNABLE_TO_GET_ISSUER_CERT|CERT_SIGNATURE_FAILURE/,
    'server-certificate-untrusted',
    untrusted,
  ],
  [/ALERT_PROTOCOL_VERSION|UNSUPPORTED_PROTOCOL/, 'unreachable', oldVersion],
  [/ALERT_CERTIFICATE_REQUIRED/, 'client-certificate-required', 'the server requires a client certificate'],
  [
    /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/,
    'tls-not-offered',
    'the server does not use TLS; use an http:// address',
  ],
];

/** Returns a function that explains why this socket closed before the server's first HTTP/2 frame. */
export function watchOpening(socket: net.Socket): (failure: Error | undefined) => Explanation {
  let likelyCause: Explanation | undefined;
  const isTls = socket instanceof tls.TLSSocket;
  socket.once('connect', () => {
    likelyCause = isTls
      ? {
          fault: 'tls-not-offered',
          text: 'the server closed the connection during the TLS handshake; if it does not use TLS, use an http:// address',
        }
      : {
          fault: 'tls-required',
          text: 'the server closed the connection without responding; if it requires TLS, use an https:// address',
        };
  });
  socket.once('secureConnect', () => {
    const text = explainRejection((socket as tls.TLSSocket).getCertificate());
    likelyCause = text === undefined ? undefined : { fault: 'client-certificate-refused', text };
  });
  return (failure) => {
    if (failure === undefined) return likelyCause ?? { fault: 'unreachable', text: 'the connection was closed' };
    const { code = '' } = failure as NodeJS.ErrnoException;
    const reason = reasonOf(failure);
    const known = explanations.find(([pattern]) => pattern.test(code));
    if (known !== undefined) return { fault: known[1], text: `${known[2]} (${reason})` };
    if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return { fault: 'server-certificate-host', text: reason };
    return (/^(ECONNRESET|EPIPE)$/.test(code) && likelyCause) || { fault: 'unreachable', text: reason };
  };
}

function explainRejection(own: Partial<tls.PeerCertificate> | null): string | undefined {
  if (own?.valid_to === undefined) return undefined;
  const closed = 'the server closed the connection after receiving our certificate';
  const expiry = new Date(own.valid_to);
  if (expiry.getTime() <= Date.now()) return `${closed}, which expired at ${expiry.toISOString()}`;
  const start = new Date(own.valid_from ?? 0);
  if (start.getTime() > Date.now()) return `${closed}, which is not valid before ${start.toISOString()}`;
  return `${closed}; check that it trusts the CA that issued it (${JSON.stringify(own.issuer?.CN ?? '')})`;
}
