/**
 * Checks a node's own certificate before the node uses it, at startup and on every reload. Peers would reject a bad one
 * too, but only this node can name the file and the setting to fix.
 */
import { X509Certificate } from 'node:crypto';
import { duplexPair } from 'node:stream';
import * as tls from 'node:tls';
import { DomainError } from '@fleetmq/shared';
import {
  asTrustAnchors,
  describeNode,
  type NodeIdentity,
  nodeIdentityOf,
  nodeUriOf,
} from '@fleetmq/shared/runtime/identity';
import { checkHost, reasonOf } from '../lane/client-socket.ts';
import type { TlsFiles, TlsMaterial } from './tls.ts';

export interface ExpectedNode extends NodeIdentity {
  /** The host at which other nodes reach this one, if they do. */
  readonly host?: string | undefined;
}

/** @throws DomainError INVALID_CONFIG unless other nodes that trust the same CAs would accept it as this node's. */
export async function checkNodeCertificate(material: TlsMaterial, files: TlsFiles, node: ExpectedNode): Promise<void> {
  const certificate = new X509Certificate(material.cert);
  const problem =
    identityProblem(certificate, node) ??
    validityProblem(certificate) ??
    (node.host === undefined ? undefined : checkHost(node.host, certificate.toLegacyObject())?.message) ??
    chainProblem(await handshakeError(material), files);
  if (problem === undefined) return;
  // The clock may be corrected, or an issuer may replace the file.
  throw new DomainError('INVALID_CONFIG', `security.tls.cert = ${files.certFile}: ${problem}`, { retriable: true });
}

function identityProblem(certificate: X509Certificate, node: NodeIdentity): string | undefined {
  const found = nodeIdentityOf(certificate);
  if (found === undefined) {
    const advice = 'issue one with "fleetmq certs node"';
    return `the certificate does not identify a node, which takes one URI SAN such as ${nodeUriOf(node)}; ${advice}`;
  }
  const isOtherId = found.id !== undefined && node.id !== undefined && found.id !== node.id;
  if (found.role === node.role && !isOtherId) return undefined;
  const self = node.id === undefined ? `a ${node.role}` : describeNode(node);
  return `the certificate is for ${describeNode(found)}, but this is ${self}`;
}

function validityProblem({ validFromDate, validToDate }: X509Certificate): string | undefined {
  if (validToDate.getTime() <= Date.now()) return `the certificate expired at ${validToDate.toISOString()}`;
  if (validFromDate.getTime() > Date.now()) return `the certificate is not valid before ${validFromDate.toISOString()}`;
  return undefined;
}

function chainProblem(code: string | undefined, { caFile }: TlsFiles): string | undefined {
  if (code === undefined) return undefined;
  if (code === 'INVALID_PURPOSE') return 'the certificate must allow both server and client authentication';
  if (code === 'CERT_HAS_EXPIRED') return `the certificate's CA has expired, or an intermediate CA has`;
  if (code === 'CERT_NOT_YET_VALID') {
    return `the certificate's CA is not valid yet, or an intermediate CA is not: correct this machine's clock, or create a new CA if the clock was wrong then`;
  }
  return `the certificate cannot be verified with the CAs in ${caFile} (${code})`;
}

/** Connects the node to itself in memory, so that OpenSSL verifies the chain exactly as a peer will, in both directions. */
async function handshakeError({ cert, key, ca }: TlsMaterial): Promise<string | undefined> {
  const options = { cert, key, ca: ca && asTrustAnchors(ca), rejectUnauthorized: false };
  const [near, far] = duplexPair();
  const server = tls.createServer({ ...options, requestCert: true });
  const client = tls.connect({ ...options, socket: near, checkServerIdentity: () => undefined });
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  const fail = (error: Error): void => resolve(reasonOf(error));
  client.on('error', fail);
  server.on('tlsClientError', fail);
  server.on('secureConnection', (socket) => {
    socket.on('error', fail);
    const rejected = [client, socket].find(({ authorized }) => !authorized);
    resolve(rejected && String(rejected.authorizationError));
  });
  server.emit('connection', far);
  try {
    return await promise;
  } finally {
    client.destroy();
    far.destroy();
  }
}
