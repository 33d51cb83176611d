/** Runs SeaweedFS on the loopback interface, as a real S3 server that checks credentials. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../local-cluster/fleet-ports.ts';
import { waitFor } from './wait.ts';

/** Gives the AWS SDK the server's credentials, and keeps it from using the machine's own or contacting another host. */
export const s3Environment = {
  AWS_ACCESS_KEY_ID: 'fleetmq-test',
  AWS_SECRET_ACCESS_KEY: 'fleetmq-test-secret',
  AWS_SESSION_TOKEN: '',
  AWS_PROFILE: '',
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
  AWS_EC2_METADATA_DISABLED: 'true',
} as const;

export interface Seaweed extends AsyncDisposable {
  readonly endpoint: string;
  readonly env: typeof s3Environment;
  createBucket(name: string): Promise<void>;
}

/** Returns the `skip` option of a test that needs SeaweedFS. */
export function seaweedSkip(): string | false {
  return spawnSync('weed', ['version']).status !== 0 && 'SeaweedFS (weed) is not installed';
}

/** Each of `policies` adds an access key of that name, with the same secret, which that IAM policy alone governs. */
export async function startSeaweed(policies: Readonly<Record<string, string>> = {}): Promise<Seaweed> {
  const directory = mkdtempSync(join(tmpdir(), 'fleetmq-seaweed-'));
  const credentials = [{ accessKey: s3Environment.AWS_ACCESS_KEY_ID, secretKey: s3Environment.AWS_SECRET_ACCESS_KEY }];
  const identities = [{ name: 'test', credentials, actions: ['Admin', 'Read', 'Write', 'List'] }];
  const restricted = Object.keys(policies).map((name) => ({
    name,
    credentials: [{ accessKey: name, secretKey: s3Environment.AWS_SECRET_ACCESS_KEY }],
    policyNames: [name],
  }));
  writeFileSync(join(directory, 's3.json'), JSON.stringify({ identities: [...identities, ...restricted] }));
  const documents = Object.entries(policies).map(([name, text]) => ({ name, document: JSON.parse(text) }));
  writeFileSync(
    join(directory, 'iam.json'),
    JSON.stringify({ policy: { defaultEffect: 'Deny' }, policies: documents }),
  );
  const { brokers } = await freePorts({ brokers: 4, controllers: 0 });
  const [, , filer, s3] = brokers.map(({ client }) => client);
  const flags = [
    ...['master', 'volume', 'filer', 's3'].flatMap((part, index) => [
      `-${part}.port=${brokers[index]?.client}`,
      `-${part}.port.grpc=${brokers[index]?.internal}`,
    ]),
    '-ip=127.0.0.1',
    '-ip.bind=127.0.0.1',
    '-dir=.',
    '-master.peers=none',
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=1024',
    '-volume.max=200',
    '-volume.minFreeSpace=0',
    '-filer.localSocket=filer.sock',
    '-s3',
    '-s3.config=s3.json',
    ...(documents.length > 0 ? ['-s3.iam.config=iam.json'] : []),
    '-s3.localSocket=s3.sock',
    '-s3.port.iceberg=0',
  ];
  const child = spawn('weed', ['server', ...flags], { cwd: directory, stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (text) => {
    log = (log + text).slice(-2_000);
  });
  const closed = once(child, 'close').catch(() => {});
  const kill = (): void => void child.kill('SIGKILL');
  process.once('exit', kill);
  const stop = async (): Promise<void> => {
    process.off('exit', kill);
    kill();
    await closed;
    rmSync(directory, { recursive: true, force: true });
  };
  const call = async (
    port: number | undefined,
    path: string,
    method = 'GET',
    body: string | null = null,
  ): Promise<boolean> => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method,
      body,
      signal: AbortSignal.timeout(60_000),
    });
    await response.arrayBuffer();
    return response.ok;
  };
  try {
    const isReady = async (): Promise<boolean> => (await call(s3, '/status')) && call(filer, '/ready', 'PUT', 'x');
    await waitFor(() => `SeaweedFS starts:\n${log}`, isReady, {
      timeoutMs: 90_000,
      intervalMs: 100,
      retryErrors: true,
    });
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    endpoint: `http://127.0.0.1:${s3}`,
    env: s3Environment,
    async createBucket(name) {
      // A new master adds no volumes for 15 seconds. This write waits for the bucket's, so that a test's writes do not.
      const path = `/buckets/${name}/ready`;
      const isCreated = (await call(filer, path, 'PUT', 'x')) && (await call(filer, path, 'DELETE'));
      if (!isCreated) throw new Error(`cannot create bucket ${name}:\n${log}`);
    },
    [Symbol.asyncDispose]: stop,
  };
}
