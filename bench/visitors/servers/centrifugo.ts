/** Centrifugo with its memory engine. It keeps a history of each room, from which a visitor could recover as with FleetMQ's cursor. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { centrifugoServer } from '../../peers/provision.ts';
import { freePorts, Server } from '../../targets/server-process.ts';
import { pageOrigin } from '../clients/client.ts';
import { type Batch, type PeerContext, type PushServer, sendInBatches } from './push-server.ts';
import { peerTicket, secret } from './tokens.ts';

export async function startCentrifugo({ stack, folder, modules, tls }: PeerContext): Promise<PushServer> {
  const { program, version } = await centrifugoServer();
  const [port = 0] = await freePorts(1);
  const history = { history_size: 300, history_ttl: '300s', force_recovery: true, allow_history_for_subscriber: true };
  const config = {
    http_server: { address: '127.0.0.1', port, tls: { enabled: true, cert_pem: tls.cert, key_pem: tls.key } },
    client: { token: { hmac_secret_key: secret }, allowed_origins: [pageOrigin] },
    channel: { without_namespace: history },
    websocket: { use_write_buffer_pool: true },
    http_api: { key: secret },
    usage_stats: { disabled: true },
    log: { level: 'error' },
  };
  const configFile = join(folder, 'centrifugo.json');
  await writeFile(configFile, JSON.stringify(config));
  const logFile = join(folder, 'centrifugo.log');
  const server = stack.use(await Server.start({ program, parameters: ['-c', configFile], cwd: folder, logFile, port }));
  const agent = new Agent({ keepAlive: true, ca: tls.ca });
  const publish = async (batch: Batch): Promise<void> => {
    const commands = batch.map(({ room, message }) => ({ publish: { channel: room, data: message } }));
    const options = { agent, method: 'POST', headers: { 'x-api-key': secret } };
    const call = request(`https://127.0.0.1:${port}/api/batch`, options);
    const [response] = await once(call.end(JSON.stringify({ commands })), 'response');
    assert.equal(response.statusCode, 200, await text(response));
  };
  return {
    pid: server.pid,
    version,
    endpoint: { client: 'centrifugo', url: `wss://127.0.0.1:${port}/connection/websocket`, modules },
    ticketFor: peerTicket,
    send: sendInBatches(publish),
  };
}
