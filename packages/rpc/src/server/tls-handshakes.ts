/** Decides which completed TLS handshakes a listener accepts, and logs why the others failed, which the peer is not told. */
import type { Server, TLSSocket } from 'node:tls';
import { type Logger, silentLogger } from '@fleetmq/shared';
import { reasonOf } from '../lane/client-socket.ts';
import type { ServerTls } from './tls.ts';

/** Anyone who can connect can fail a handshake, so further failures within this time are logged at debug level. */
const warningIntervalMs = 1_000;

export function watchHandshakes(
  server: Server,
  options: { readonly tls?: ServerTls | undefined; readonly logger?: Logger },
  accept: (socket: TLSSocket) => void,
): void {
  const { logger = silentLogger } = options;
  let nextWarningMs = 0;
  const refuse = (socket: TLSSocket, error?: NodeJS.ErrnoException): void => {
    const rejection: unknown = socket.authorizationError;
    const reason = rejection ? `invalid client certificate (${rejection})` : error && reasonOf(error);
    // Health checks and port scans connect and leave.
    const isNews = (Boolean(rejection) || error?.code !== 'ECONNRESET') && performance.now() >= nextWarningMs;
    if (isNews) nextWarningMs = performance.now() + warningIntervalMs;
    logger[isNews ? 'warn' : 'debug']({ address: socket.remoteAddress, reason }, 'TLS handshake failed');
    // Node leaves this to the listener, even after a handshake timeout.
    socket.destroy();
  };
  server.on('tlsClientError', (error, socket) => refuse(socket, error));
  server.on('secureConnection', (socket) => {
    const isChecked = options.tls?.clientCertificate === 'if-presented';
    if (isChecked && !socket.authorized && socket.getPeerX509Certificate() !== undefined) refuse(socket);
    else accept(socket);
  });
}
