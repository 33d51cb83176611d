/**
 * Explains why a client's first connection fails, if the cause is TLS. Once every given address has failed that way, the
 * error stops being retriable, because waiting does not correct a wrong CA or scheme. After one call has succeeded,
 * such failures are retried like any other: a single node may have a bad certificate, or a rotation may be in progress.
 */

import * as http2 from 'node:http2';
import { isIP } from 'node:net';
import * as tls from 'node:tls';
import { DomainError } from '@fleetmq/shared';
import type { Channel } from '../rpc/channel.ts';
import { toClientError } from '../rpc/errors.ts';

const needsHttp = 'the server does not use TLS, so its address begins with http://';
const needsHttps = 'the server uses TLS, so its address begins with https://';

/** By the error codes of Node and OpenSSL. */
const causes: readonly (readonly [code: RegExp, explanation: string])[] = [
  [
    /SELF_SIGNED|^UNABLE_TO_(VERIFY_LEAF|GET_ISSUER)|^CERT_SIGNATURE_FAILURE/,
    "the server's certificate is not signed by a CA that this client trusts, so give it the cluster's CA certificate",
  ],
  [/^CERT_(HAS_EXPIRED|NOT_YET_VALID)/, "the server's certificate is not valid now, or this machine's clock is wrong"],
  [/ALTNAME_INVALID/, "the server's certificate is for another host, so connect to one of the names in it"],
  [/ALERT_CERTIFICATE_REQUIRED/, 'the server requires a client certificate'],
  [/ALERT_(\w+_CERTIFICATE|CERTIFICATE_\w+|UNKNOWN_CA)$/, "the server refused this client's certificate"],
  [/ALERT_PROTOCOL_VERSION|UNSUPPORTED_PROTOCOL/, 'the server does not support TLS 1.2 or later'],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/, needsHttp],
];

/** How a listener ends a connection that uses the wrong scheme. Undefined stands for a close without an error. */
const hangUpCodes = [undefined, 'ECONNRESET', 'EPIPE', 'ERR_HTTP2_ERROR'];
const probeTimeoutMs = 1000;

export class TlsFailures {
  /** The given addresses that have not failed because of TLS. */
  readonly #remaining: Set<string>;
  #hasConnected = false;

  constructor(addresses: readonly string[]) {
    this.#remaining = new Set(addresses);
  }

  /** Only typed calls are watched, since a client's first call is always one. */
  watch(channel: Channel): Channel {
    return {
      ...channel,
      unary: async (method, request, call) => {
        try {
          const response = await channel.unary(method, request, call);
          this.#hasConnected = true;
          return response;
        } catch (thrown) {
          throw this.#hasConnected ? thrown : await this.#explain(channel.address, toClientError(thrown));
        }
      },
    };
  }

  async #explain(address: string, error: DomainError): Promise<DomainError> {
    if (error.code !== 'NOT_AVAILABLE' || !error.message.startsWith('cannot reach')) return error;
    const code = (error.cause as NodeJS.ErrnoException | undefined)?.code;
    const explanation = hangUpCodes.includes(code) ? await probeOtherScheme(new URL(address)) : explanationOf(code);
    if (explanation === undefined) return error;
    this.#remaining.delete(address);
    const options = { retriable: this.#remaining.size > 0, cause: error.cause };
    return new DomainError('NOT_AVAILABLE', `${error.message}; ${explanation}`, options);
  }
}

function explanationOf(code: string | undefined): string | undefined {
  return causes.find(([pattern]) => pattern.test(code ?? ''))?.[1];
}

/** A hang-up has many causes, so the other scheme is tried before it is suggested. A probe sends no request. */
async function probeOtherScheme(url: URL): Promise<string | undefined> {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  if (url.protocol === 'https:')
    return (await speaksPlaintext(url.hostname, url.port || '443')) ? needsHttp : undefined;
  return (await speaksTls(host, url.port || '80')) ? needsHttps : undefined;
}

/** A certificate that fails verification also shows that the server uses TLS. */
function speaksTls(host: string, port: string): Promise<boolean> {
  const socket = tls.connect({ host, port: Number(port), ...(isIP(host) === 0 && { servername: host }) });
  return new Promise<boolean>((resolve) => {
    socket.setTimeout(probeTimeoutMs, () => resolve(false));
    socket.on('secureConnect', () => resolve(true));
    socket.on('error', () => resolve(Boolean(socket.authorizationError)));
  }).finally(() => socket.destroy());
}

function speaksPlaintext(hostname: string, port: string): Promise<boolean> {
  const session = http2.connect(`http://${hostname}:${port}`);
  return new Promise<boolean>((resolve) => {
    session.setTimeout(probeTimeoutMs, () => resolve(false));
    session.on('remoteSettings', () => resolve(true));
    for (const event of ['error', 'close']) session.on(event, () => resolve(false));
  }).finally(() => session.destroy());
}
