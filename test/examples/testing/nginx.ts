/** Runs a `server` block in an nginx of its own, which has only nginx's defaults and writes only to `directory`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../../bench/targets/server-process.ts';
import { hasCommand } from '../../foreign/toolchains.ts';
import { startProgram } from './programs.ts';

/** Debian's is not on the PATH of ordinary users. */
const command = ['nginx', '/usr/sbin/nginx'].find((each) => hasCommand(each, '-v'));

/** Test options that skip the test if there is no nginx. */
export const needsNginx = { skip: command === undefined && 'nginx is not installed' };

export async function startNginx(directory: string, server: string) {
  const [statusPort] = await freePorts(1);
  const file = join(directory, 'nginx.conf');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
  writeFileSync(
    file,
    `daemon off; master_process off; pid nginx.pid; error_log stderr;
    events {}
    http {
      access_log off; ${temporary.join(' ')}
      server { listen 127.0.0.1:${statusPort}; location / { stub_status; } }
      ${server}
    }`,
  );
  const program = startProgram([command, '-p', directory, '-c', file], {});
  const status = async () => (await fetch(`http://127.0.0.1:${statusPort}/`)).text();
  await program.until('nginx listens', () => status().catch(() => false));
  /** Counts the requests that are in flight, apart from the one that asks. */
  const openRequests = async () => Number(/Writing: (\d+)/.exec(await status())[1]) - 1;
  return Object.assign(program, { openRequests });
}
