/** A temporary PostgreSQL server on loopback, with logical replication. `pg_config` must be on the PATH. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts, Server } from '../../bench/targets/server-process.ts';
import { run } from './tools.ts';

export async function startPostgres(logFile: string) {
  const bin = (await run('pg_config', ['--bindir'])).trim();
  const [port] = await freePorts(1);
  await using stack = new AsyncDisposableStack();
  const cwd = stack.adopt(mkdtempSync(join(tmpdir(), 'fleetmq-postgres-')), (path) =>
    rmSync(path, { recursive: true }),
  );
  // PostgreSQL does not run as root.
  const isRoot = process.getuid() === 0;
  const [program, ...asUser] = isRoot ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : ['env'];
  if (isRoot) await run('chown', ['65534', cwd]);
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
