/**
 * Ends the retries of a new client once TLS has failed at every given address, because waiting does not correct a wrong
 * CA or scheme. After one call has succeeded, such failures are retried like any other: a single node may have a bad
 * certificate, or a rotation may be in progress.
 */

import * as http2 from 'node:http2';
import { isIP } from 'node:net';
import * as tls from 'node:tls';
import { ConnectionError, connectionFaultOf, type DomainError } from '@fleetmq/shared';
import { toClientError } from '../rpc/errors.ts';
import type { Interceptor } from '../rpc/interceptor.ts';

/** Node's and OpenSSL's codes for a certificate or protocol that one side refuses. The transport explains them. */
const refusalCodes = /CERT|^UNABLE_TO_VERIFY_LEAF|^ERR_SSL_.*(UNKNOWN_CA|PROTOCOL|VERSION|PACKET_LENGTH)/;
/** How a listener ends a connection that uses the wrong scheme. Undefined stands for a close without an error. */
const hangUpCodes = [undefined, 'ECONNRESET', 'EPIPE', 'ERR_HTTP2_ERROR'];
const probeTimeoutMs = 1000;
const wrongSchemeTexts = {
  'tls-not-offered': 'the server does not use TLS; use an http:// address',
  'tls-required': 'the server requires TLS; use an https:// address',
};

export class TlsFailures {
  /** The given addresses that have not failed because of TLS. */
  readonly #remaining: Set<string>;
  #hasConnected = false;

  constructor(addresses: readonly string[]) {
    this.#remaining = new Set(addresses);
  }

  /** Only typed calls are watched, since a client's first call is always one. */
  watch(address: string): Interceptor {
    return {
      unary: (next) => (request) =>
        this.#hasConnected || request.isRaw ? next(request) : this.#observe(address, next(request)),
    };
  }

  async #observe(address: string, called: Promise<object>): Promise<object> {
    try {
      const response = await called;
      this.#hasConnected = true;
      return response;
    } catch (thrown) {
      throw this.#hasConnected ? thrown : await this.#classify(address, toClientError(thrown));
    }
  }

  async #classify(address: string, error: DomainError): Promise<DomainError> {
    const fault = connectionFaultOf(error);
    if (error.code !== 'NOT_AVAILABLE' || fault === undefined) return error;
    const code = (error.cause as NodeJS.ErrnoException | undefined)?.code;
    const url = new URL(address);
    const wrongScheme = hangUpCodes.includes(code) ? await probeOtherScheme(url) : undefined;
    if (wrongScheme === undefined && !refusalCodes.test(code ?? '')) return error;
    this.#remaining.delete(address);
    const text =
      wrongScheme === undefined ? error.message : `cannot reach ${url.host}: ${wrongSchemeTexts[wrongScheme]}`;
    return new ConnectionError('NOT_AVAILABLE', wrongScheme ?? fault, text, {
      retriable: this.#remaining.size > 0,
      cause: error.cause,
    });
  }
}

/**
 * A hang-up has many causes, so the client gives up only if the other scheme works and its own then still fails. Traefik, for example,
 * serves both on one port. A probe sends no request.
 */
async function probeOtherScheme({ protocol, hostname, port }: URL): Promise<keyof typeof wrongSchemeTexts | undefined> {
  const usesTls = protocol === 'https:';
  const [speaksOwn, speaksOther] = usesTls ? [speaksTls, speaksPlaintext] : [speaksPlaintext, speaksTls];
  const target = port || (usesTls ? '443' : '80');
  if (!(await speaksOther(hostname, target)) || (await speaksOwn(hostname, target))) return undefined;
  return usesTls ? 'tls-not-offered' : 'tls-required';
}

/** A certificate that fails verification also shows that the server uses TLS. */
function speaksTls(hostname: string, port: string): Promise<boolean> {
  const host = hostname.replace(/^\[|\]$/g, '');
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
