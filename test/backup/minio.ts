/** Runs MinIO on the loopback interface, and a relay that makes it behave like other stores. */
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, request as forward } from 'node:http';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { s3Environment } from '@fleetmq/shared/testing/seaweed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { freePorts, Server } from '../../bench/targets/server-process.ts';
import { storeDirectory } from './cluster.ts';

const { S3 } = createRequire(new URL('../../services/broker/package.json', import.meta.url))('@aws-sdk/client-s3');
const { AWS_ACCESS_KEY_ID: rootKey, AWS_SECRET_ACCESS_KEY: secret } = s3Environment;

/** Returns the `skip` option of a test that needs MinIO. Midnight Commander is also called `mc`. */
export function minioSkip(): string | false {
  const isInstalled = (program) => /MinIO/.test(spawnSync(program, ['--version']).stdout);
  return !['minio', 'mc'].every(isInstalled) && 'MinIO (minio and mc) is not installed';
}

/** `s3` is a client with every permission. `allow` sets the actions of the access key `broker`. */
export async function startMinio(stack: AsyncDisposableStack) {
  const { path: cwd } = stack.use(storeDirectory());
  const [port] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  const environment = {
    HOME: cwd,
    MINIO_ROOT_USER: rootKey,
    MINIO_ROOT_PASSWORD: secret,
    MINIO_UPDATE: 'off',
    MINIO_BROWSER: 'off',
    MC_HOST_store: `http://${rootKey}:${secret}@${address}`,
  };
  const parameters = ['server', '--address', address, 'data'];
  const logFile = join(cwd, 'minio.log');
  stack.use(
    await Server.start({ program: 'minio', parameters, cwd, logFile, environment, port, stopSignal: 'SIGKILL' }),
  );
  const endpoint = `http://${address}`;
  const credentials = { accessKeyId: rootKey, secretAccessKey: secret };
  const s3 = new S3({ endpoint, credentials, region: 'us-east-1', forcePathStyle: true });
  await waitFor('MinIO starts', () => s3.listBuckets({}), { retryErrors: true });
  const env = { ...process.env, ...environment };
  const account = (...args) => promisify(execFile)('mc', ['admin', 'user', 'svcacct', ...args], { cwd, env });
  await account('add', 'store', rootKey, '--access-key', 'broker', '--secret-key', secret);
  const allow = async (Action: readonly string[]) => {
    const Statement = [{ Effect: 'Allow', Action, Resource: ['arn:aws:s3:::*'] }];
    writeFileSync(join(cwd, 'policy.json'), JSON.stringify({ Version: '2012-10-17', Statement }));
    await account('edit', 'store', 'broker', '--policy', 'policy.json');
  };
  return { endpoint, s3, allow };
}

/** The caller may change `behavior` at any time. Its `headers` are added to each response. Returns the relay's endpoint. */
export async function startRelay(stack: AsyncDisposableStack, target: string, behavior): Promise<string> {
  const relay = createServer((request, response) => {
    if (behavior.refusesVersions && new URL(request.url, target).searchParams.has('versions')) {
      response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
      return;
    }
    const upstream = forward(target + request.url, { method: request.method, headers: request.headers }, (reply) => {
      reply.pipe(response.writeHead(reply.statusCode, { ...reply.headers, ...behavior.headers }));
    });
    upstream.on('error', () => response.destroy());
    request.pipe(upstream);
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  stack.defer(() => relay.close().closeAllConnections());
  return `http://127.0.0.1:${relay.address().port}`;
}
