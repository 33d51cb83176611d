/**
 * TLS for listeners: versions, cipher suites, ALPN, client certificates, and reloading a certificate without closing connections.
 *
 * It allows TLS 1.3, or 1.2 with forward secrecy and authenticated encryption. It never renegotiates or responds in plaintext.
 * A new certificate is used only if it matches its key; otherwise the old one stays and the reason is logged.
 */
import { constants, createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createSecureContext, type TlsOptions } from 'node:tls';
import { DomainError, type Logger } from '@fleetmq/shared';
import type { TlsFiles } from '@fleetmq/shared/node';
import { LinkedPath } from '@fleetmq/shared/node';
import { asTrustAnchors, parseCertificates } from '@fleetmq/shared/runtime/identity';
import { reasonOf } from '../lane/client-socket.ts';

/** A node's certificate, key and CA in PEM format. */
export interface TlsMaterial {
  readonly cert: string;
  readonly key: string;
  /** The CAs that verify peers. Required if client certificates are enabled. */
  readonly ca?: string | undefined;
}

export interface ServerTls extends TlsMaterial {
  /**
   * `required` refuses a connection without a verified certificate. `if-presented` refuses only an invalid certificate, and
   * `optional` ignores one. Default `none`.
   */
  readonly clientCertificate?: 'none' | 'optional' | 'if-presented' | 'required';
}

export type { TlsFiles };

const ciphers = [
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'ECDHE-ECDSA-AES128-GCM-SHA256',
  'ECDHE-RSA-AES128-GCM-SHA256',
  'ECDHE-ECDSA-AES256-GCM-SHA384',
  'ECDHE-RSA-AES256-GCM-SHA384',
  'ECDHE-ECDSA-CHACHA20-POLY1305',
  'ECDHE-RSA-CHACHA20-POLY1305',
].join(':');

/** Builds the options of a TLS server for HTTP/2 and HTTP/1.1. Throws INVALID_CONFIG if the key does not match. */
export function tlsServerOptions(tls: ServerTls, handshakeTimeoutMs: number): TlsOptions {
  const { clientCertificate = 'none', cert, key, ca } = tls;
  if (clientCertificate !== 'none' && ca === undefined) {
    throw new DomainError('INVALID_CONFIG', 'client certificates are enabled, but no CA is configured to verify them');
  }
  checkMaterial(tls);
  return {
    cert,
    key,
    ...(ca === undefined ? {} : { ca: asTrustAnchors(ca) }),
    ciphers,
    honorCipherOrder: true,
    minVersion: 'TLSv1.2',
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION,
    ALPNProtocols: ['h2', 'http/1.1'],
    requestCert: clientCertificate !== 'none',
    rejectUnauthorized: clientCertificate === 'required',
    handshakeTimeout: handshakeTimeoutMs,
  };
}

/** Throws INVALID_CONFIG unless the texts are a certificate with its key. `files` are named in the error. */
function checkMaterial({ cert, key, ca }: TlsMaterial, files?: TlsFiles): void {
  const check = (what: string, parse: () => unknown): void => {
    try {
      if (!parse()) throw new Error('no PEM certificate found');
    } catch (error) {
      // An issuer may have written only one of the files so far.
      const text = `${what} cannot be used: ${reasonOf(error as Error)}`;
      throw new DomainError('INVALID_CONFIG', text, { cause: error, retriable: true });
    }
  };
  // Node silently ignores a CA text that it cannot parse.
  if (ca !== undefined) check(files?.caFile ?? 'the CA', () => parseCertificates(ca).length);
  const pair = files === undefined ? 'certificate and key' : `certificate ${files.certFile} and key ${files.keyFile}`;
  check(pair, () => {
    createSecureContext({ cert, key });
    // Node also accepts empty texts, and a key of another type than the certificate's.
    if (parseCertificates(cert)[0]?.checkPrivateKey(createPrivateKey(key)) === false) throw new Error('key mismatch');
    return cert !== '';
  });
}

/** Reads a node's certificate files and checks that they match. Throws INVALID_CONFIG, which names the file. */
export async function loadTlsFiles(files: TlsFiles): Promise<TlsMaterial> {
  const material = await readTlsFiles(files);
  checkMaterial(material, files);
  return material;
}

async function readTlsFiles({ certFile, keyFile, caFile }: TlsFiles): Promise<TlsMaterial> {
  const cert = await readPem(certFile);
  return { cert, key: await readPem(keyFile), ca: caFile === undefined ? undefined : await readPem(caFile) };
}

async function readPem(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    throw new DomainError('INVALID_CONFIG', `cannot read ${path}: ${(error as NodeJS.ErrnoException).code}`, {
      cause: error,
    });
  }
}

/** Returns a function that finds the files even after a link in their paths was removed. It never rejects. */
function locatorOf({ certFile, keyFile, caFile }: TlsFiles): () => Promise<TlsFiles> {
  const cert = new LinkedPath(certFile);
  const key = new LinkedPath(keyFile);
  const ca = caFile === undefined ? undefined : new LinkedPath(caFile);
  return async () => ({ certFile: await cert.locate(), keyFile: await key.locate(), caFile: await ca?.locate() });
}

export interface WatchTlsOptions {
  /** How often the files are read. Default 10 s. */
  readonly pollMs?: number;
  /** The material in use. Without it, the first poll counts as a change. */
  readonly current?: TlsMaterial;
  readonly logger: Logger;
}

export interface TlsWatch extends Disposable {
  /** Why the files could not be used, once two polls in a row have failed. */
  readonly failure: Error | undefined;
}

/**
 * Calls `onChange` whenever the files have new, valid contents. If it throws, it is called again on the next poll. Comparing
 * contents instead of timestamps also detects swapped symbolic links and restored files. Dispose to stop.
 */
export function watchTlsFiles(
  files: TlsFiles,
  onChange: (material: TlsMaterial) => unknown,
  options: WatchTlsOptions,
): TlsWatch {
  const { pollMs = 10_000, logger } = options;
  const { certFile } = files;
  let { current } = options;
  let lastProblem: string | undefined;
  let failure: Error | undefined;
  let isStopped = false;
  const locate = locatorOf(files);
  void locate();
  const poll = async (): Promise<void> => {
    try {
      const next = await readTlsFiles(await locate());
      if (!isStopped && (next.cert !== current?.cert || next.key !== current.key || next.ca !== current.ca)) {
        checkMaterial(next, files);
        await onChange(next);
        current = next;
        const expiresAt = new X509Certificate(next.cert).validToDate.toISOString();
        logger.info({ certFile, expiresAt }, 'certificate reloaded');
      }
      lastProblem = undefined;
      failure = undefined;
    } catch (error) {
      // This is expected between the writes of a certificate and of its key.
      const problem = (error as Error).message;
      if (problem !== lastProblem)
        logger.warn({ certFile, problem }, 'cannot reload the TLS certificate; keeping the old one');
      if (lastProblem !== undefined) failure = error as Error;
      lastProblem = problem;
    }
    if (!isStopped) timer.refresh();
  };
  const timer = setTimeout(poll, pollMs).unref();
  return {
    get failure() {
      return failure;
    },
    [Symbol.dispose]() {
      isStopped = true;
      clearTimeout(timer);
    },
  };
}
