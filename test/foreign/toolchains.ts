/**
 * Builds clients that contain no FleetMQ code, with stubs generated from the oldest baseline image. Build outputs are cached
 * in node_modules/.cache. A missing toolchain skips its test, but a broken one fails it.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const here = fileURLToPath(new URL('.', import.meta.url));
const root = join(here, '../..');
const cache = join(root, 'node_modules/.cache/fleetmq-foreign');

/** The oldest baseline image, which is the only schema that these clients have. */
export const designImage: string = join(root, 'proto/baseline/design.binpb');
export const buf: string = join(root, 'node_modules/.bin/buf');

/** Whether a command can be run at all. */
export function hasCommand(command: string, ...args: string[]): boolean {
  return spawnSync(command, args, { stdio: 'ignore' }).status === 0;
}

/** Test options that skip the test if the toolchain is missing. */
export const needsPython = { skip: !hasCommand('python3', '-m', 'pip', '--version') && 'pip is not installed' };
export const needsGo = { skip: !hasCommand('go', 'version') && 'Go is not installed' };

const run = (command: string, args: readonly string[], cwd: string, env: Record<string, string> = {}): string =>
  execFileSync(command, args, {
    cwd,
    env: { ...process.env, ...env },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
  });

/** Has `make` fill a cache directory, unless an earlier run finished doing so. */
function prepared(name: string, make: (folder: string) => void): string {
  const folder = join(cache, name);
  if (existsSync(join(folder, '.done'))) return folder;
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  make(folder);
  writeFileSync(join(folder, '.done'), '');
  return folder;
}

export interface Program {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Record<string, string>;
}

/** grpcio and its generated stubs, in a virtual environment of their own. */
export function pythonClient(): Program {
  const folder = prepared('python-1.86.1', (target) => {
    run('python3', ['-m', 'venv', 'venv'], target);
    run('venv/bin/pip', ['-q', 'install', 'grpcio==1.86.1', 'grpcio-tools==1.86.1'], target);
    mkdirSync(join(target, 'stubs'));
    const protos = ['client/producer', 'client/consumer', 'client/metadata', 'common/types', 'common/errors'];
    run(
      join(target, 'venv/bin/python'),
      [
        '-m',
        'grpc_tools.protoc',
        `--descriptor_set_in=${designImage}`,
        '--python_out=stubs',
        '--grpc_python_out=stubs',
        ...protos.map((name) => `${name}.proto`),
      ],
      target,
    );
  });
  return {
    command: join(folder, 'venv/bin/python'),
    args: [join(here, 'python_client.py')],
    env: { PYTHONPATH: join(folder, 'stubs') },
  };
}

/** grpc-go and its generated stubs, built into one program. */
export function goClient(): Program {
  const folder = prepared('grpc-go-1.86.0', (target) => {
    cpSync(join(here, 'go'), target, { recursive: true });
    const bin = { GOBIN: join(target, 'bin'), GOFLAGS: '-buildvcs=false' };
    run('go', ['install', 'google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12'], target, bin);
    run('go', ['install', 'google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2'], target, bin);
    const path = [join(target, 'bin'), process.env['PATH']].join(delimiter);
    run(buf, ['generate', designImage], target, { PATH: path });
    run('go', ['build', '-o', 'foreign', '.'], target, bin);
  });
  return { command: join(folder, 'foreign'), args: ['exercise'], env: {} };
}

/** A SCRAM login with scramp, in its own virtual environment. */
export function pythonScramClient(): Program {
  const folder = prepared('scramp-1.5.0', (target) => {
    run('python3', ['-m', 'venv', 'venv'], target);
    run('venv/bin/pip', ['-q', 'install', 'scramp==1.5.0'], target);
  });
  return { command: join(folder, 'venv/bin/python'), args: [join(here, 'scram_login.py')], env: {} };
}

/** A reader of server-sent events with httpx-sse, in its own virtual environment. */
export function pythonEventReader(): Program {
  const folder = prepared('httpx-sse-0.4.3', (target) => {
    run('python3', ['-m', 'venv', 'venv'], target);
    run('venv/bin/pip', ['-q', 'install', 'httpx==0.29.0', 'httpx-sse==0.4.3'], target);
  });
  return { command: join(folder, 'venv/bin/python'), args: [join(here, 'event_reader.py')], env: {} };
}

/** A SCRAM login with xdg-go/scram. */
export function goScramClient(): Program {
  const folder = prepared('go-scram-1.4.1', (target) => {
    cpSync(join(here, 'go-scram'), target, { recursive: true });
    run('go', ['build', '-o', 'login', '.'], target, { GOFLAGS: '-buildvcs=false' });
  });
  return { command: join(folder, 'login'), args: [], env: {} };
}
