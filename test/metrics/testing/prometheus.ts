/** Runs a real Prometheus on a free loopback port, and promtool. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';

const isInstalled = ['prometheus', 'promtool'].every((program) => spawnSync(program, ['--version']).status === 0);

/** Test options that skip the test if there is no Prometheus. */
export const needsPrometheus = { skip: !isInstalled && 'Prometheus is not installed' };

/** Throws with promtool's output if it finds a problem. */
export function promtool(args: readonly string[], input = ''): void {
  execFileSync('promtool', args, { input, stdio: 'pipe', encoding: 'utf8' });
}

/** Scrapes the targets, given as `host:port`, under the job name `fleetmq`. */
export function startPrometheus(targets: readonly string[]) {
  const job = { job_name: 'fleetmq', scrape_interval: '1s', static_configs: [{ targets }] };
  // JSON is valid YAML.
  return startPrometheusWith({ 'config.yml': JSON.stringify({ scrape_configs: [job] }) });
}

/** Takes the contents of `config.yml`, and of the files that it names. */
export async function startPrometheusWith(files: Readonly<Record<string, string>>) {
  await using stack = new AsyncDisposableStack();
  const directory = stack.adopt(mkdtempSync(join(tmpdir(), 'fleetmq-prometheus-')), (path) =>
    rmSync(path, { recursive: true }),
  );
  for (const [name, content] of Object.entries(files)) writeFileSync(join(directory, name), content);
  const flags = ['--config.file=config.yml', '--storage.tsdb.path=data', '--web.listen-address=127.0.0.1:0'];
  const child = spawn('prometheus', flags, { cwd: directory, stdio: ['ignore', 'ignore', 'pipe'] });
  const exited = once(child, 'exit');
  stack.defer(async () => {
    child.kill('SIGKILL');
    await exited;
  });
  let log = '';
  child.stderr.on('data', (chunk) => {
    log += chunk;
  });
  const address = await waitFor(
    () => `Prometheus to start: ${log}`,
    () => log.includes('ready to receive') && /Listening on" address=(\S+)/.exec(log)?.[1],
    { intervalMs: 50 },
  );
  const owned = stack.move();
  return {
    /** Returns the values of an instant query. Throws if Prometheus rejects it. */
    async query(query: string): Promise<number[]> {
      const response = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`);
      const { error, data } = await response.json();
      if (error !== undefined) throw new Error(`${query}: ${error}`);
      return data.result.map(({ value }) => Number(value[1]));
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
