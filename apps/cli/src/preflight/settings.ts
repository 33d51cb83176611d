/** Has each service check its own settings file, in a process with the environment that the real one would get. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Terminal } from '../terminal.ts';
import type { Objection } from './scaling.ts';

const roles = ['controller', 'broker', 'gateway'] as const;
const checkTimeoutMs = 60_000;

export async function objectionsToSettings(terminal: Terminal, directory: string): Promise<Objection[]> {
  const objections: Objection[] = [];
  // One process at a time fits in a small container.
  for (const role of roles) {
    const problems = await problemsOf(terminal, role, join(directory, `${role}.yaml`));
    if (problems.length === 0) continue;
    objections.push({ reasons: [`The ${role}s would not start. Correct their settings:`, ...problems], commands: [] });
  }
  return objections;
}

function problemsOf({ env, interrupted }: Terminal, role: string, file: string): Promise<string[]> {
  const main = fileURLToPath(new URL('../main.ts', import.meta.url));
  const args = [...process.execArgv, main, 'server', '--role', role, '--config', file, '--check-config'];
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      args,
      { env, signal: interrupted, timeout: checkTimeoutMs },
      (error, _stdout, stderr) => {
        if (error === null) return resolve([]);
        const text = stderr.trim() || `the check ended with ${error.signal ?? error.code}`;
        resolve(text.split('\n').map((line) => `  ${line}`));
      },
    );
  });
}
