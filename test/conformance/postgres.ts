/** A temporary PostgreSQL server on loopback, with logical replication. `pg_config` must be on the PATH. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts, Server } from '../../bench/targets/server-process.ts';
import { run } from './tools.ts';

const hasPostgres = spawnSync('sh', ['-c', '"$(pg_config --bindir)/postgres" --version']).status === 0;
export const needsPostgres = { skip: !hasPostgres && "PostgreSQL's server or pg_config is not installed" };

// PostgreSQL and PgBouncer do not run as root.
const isRoot = process.getuid?.() === 0;
const [program, ...asUser] = isRoot ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : ['env'];

async function newDirectory(stack: AsyncDisposableStack) {
  const path = stack.adopt(mkdtempSync(join(tmpdir(), 'fleetmq-postgres-')), (path) =>
    rmSync(path, { recursive: true }),
  );
  if (isRoot) await run('chown', ['65534', path]);
  return path;
}

/** Pools the connections to a local server, in transaction mode and otherwise with the default settings. */
export async function startPgBouncer(serverPort: number, logFile: string) {
  const [port] = await freePorts(1);
  await using stack = new AsyncDisposableStack();
  const cwd = await newDirectory(stack);
  const databases = `[databases]\npostgres=host=127.0.0.1 port=${serverPort} user=postgres`;
  const listener = `listen_addr=127.0.0.1\nlisten_port=${port}\nunix_socket_dir=\nauth_type=any`;
  writeFileSync(join(cwd, 'pool.ini'), `${databases}\n[pgbouncer]\n${listener}\npool_mode=transaction\n`);
  const parameters = [...asUser, 'pgbouncer', 'pool.ini'];
  stack.use(await Server.start({ program, parameters, cwd, logFile, port, stopSignal: 'SIGKILL' }));
  return Object.assign(stack.move(), { port });
}

export async function startPostgres(logFile: string) {
  const bin = (await run('pg_config', ['--bindir'])).trim();
  const [port] = await freePorts(1);
  await using stack = new AsyncDisposableStack();
  const cwd = await newDirectory(stack);
  await run(
    program,
    [
      ...asUser,
      join(bin, 'initdb'),
      '-D',
      cwd,
      '-U',
      'postgres',
      '-A',
      'trust',
      '-E',
      'UTF8',
      '--no-locale',
      '--no-sync',
    ],
    { cwd },
  );
  const settings = [
    `--port=${port}`,
    '--listen_addresses=127.0.0.1',
    '--unix_socket_directories=',
    '--wal_level=logical',
  ];
  const parameters = [...asUser, join(bin, 'postgres'), '-D', cwd, ...settings];
  stack.use(
    await Server.start({
      program,
      parameters,
      cwd,
      logFile,
      port,
      readyText: 'ready to accept',
      stopSignal: 'SIGQUIT',
    }),
  );
  const sql = (statements: string) =>
    run(join(bin, 'psql'), ['-X', `postgresql://postgres@127.0.0.1:${port}/postgres`, '-c', statements]);
  return Object.assign(stack.move(), { port, sql });
}
