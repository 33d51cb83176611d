/** `fleetmq server` as a target: all three services in one process, which clients reach by URL. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { releaseVersion } from '@fleetmq/shared';
import { freeLowPort, Server } from './server-process.ts';
import type { Target } from './target.ts';

const bin = fileURLToPath(new URL('../../apps/cli/bin/fleetmq.mjs', import.meta.url));

export interface SingleNode extends Target {
  readonly url: string;
  /** Stops the server with SIGTERM, and resolves when a new one listens on its port. */
  restart(): Promise<void>;
}

/** Its only endpoint is `gateway`. */
export async function startSingleNode(
  folder: string,
  flags: readonly string[] = [],
  attempts = 3,
): Promise<SingleNode> {
  const port = await freeLowPort();
  const options = {
    program: process.execPath,
    parameters: [bin, 'server', `--listen.client.port=${port}`, '--data.folder', join(folder, 'data'), ...flags],
    cwd: folder,
    logFile: join(folder, 'server.log'),
    port,
    readyText: 'the server is ready',
  };
  const first = await Server.start(options).catch((cause: unknown) => {
    if (attempts > 1) return undefined;
    throw new Error('fleetmq server did not start', { cause });
  });
  // The server's other listeners take the ports after this one, which another process may be using.
  if (first === undefined) return await startSingleNode(folder, flags, attempts - 1);
  let server = first;
  const driver = { kind: 'fleetmq', gateway: `http://127.0.0.1:${port}`, brokers: [], topicConfig: {} } as const;
  return {
    url: driver.gateway,
    version: releaseVersion,
    get processes() {
      return [{ name: 'fleetmq server', pid: server.pid, isBroker: true }];
    },
    async restart() {
      await server[Symbol.asyncDispose]();
      server = await Server.start(options);
    },
    dataFolder: folder,
    entrances: { gateway: { durability: 'fdatasync before each ack', drivers: [driver] } },
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
