/** Starts Socket.IO or the bare server. Their messages arrive over IPC, which is cheaper than an authenticated API. */
import { loadForeign } from '../../client/foreign-module.ts';
import { Child } from '../child.ts';
import { type Batch, type PeerContext, type PushServer, sendInBatches } from './push-server.ts';
import { peerTicket } from './tokens.ts';

export type NodePeerApi = {
  /** Returns the port. */
  listen(options: { cert: string; key: string; modules: string }): Promise<number>;
  publish(batch: Batch): Promise<void>;
};

export async function startSocketIo(context: PeerContext): Promise<PushServer> {
  const { version } = loadForeign<{ version: string }>(context.modules, 'socket.io/package.json');
  return { ...(await start(context, 'socket.io', new URL('./socket-io-process.ts', import.meta.url))), version };
}

export function startBareServer(context: PeerContext): Promise<PushServer> {
  return start(context, 'bare', new URL('./bare-process.ts', import.meta.url));
}

async function start(
  { stack, modules, tls }: PeerContext,
  client: 'socket.io' | 'bare',
  entry: URL,
): Promise<PushServer> {
  const child = stack.use(new Child<NodePeerApi>(entry));
  const port = await child.call('listen', { cert: tls.cert, key: tls.key, modules });
  return {
    pid: child.pid,
    endpoint: { client, url: `https://127.0.0.1:${port}`, modules },
    ticketFor: peerTicket,
    send: sendInBatches((batch) => child.call('publish', batch)),
  };
}
