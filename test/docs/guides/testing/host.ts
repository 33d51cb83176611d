/**
 * A machine as an operator finds it: the services run as the user `fleetmq`, and the operator has an account with sudo. Each host has
 * its own mounts, processes and network, so the manual's paths and addresses apply unchanged, and the real machine is not changed.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { hasCommand } from '../../../foreign/toolchains.ts';
import { root } from '../../testing/markdown.ts';

const execute = promisify(execFile);
const namespaces = ['--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
const isEquipped =
  process.getuid?.() === 0 && hasCommand('unshare', ...namespaces, 'bash', '-c', 'type sudo ip script useradd');
export const needsHosts = { skip: !isEquipped && 'needs Linux with root, namespaces, sudo, ip and script' };

export class Host implements AsyncDisposable {
  readonly id: number;
  readonly #init = spawn(
    'unshare',
    [...namespaces, 'bash', join(import.meta.dirname, 'host-boot.sh'), root, process.execPath],
    {
      stdio: ['pipe', 'pipe', 'inherit'],
    },
  );
  readonly #closed = once(this.#init, 'close');

  constructor(id: number) {
    this.id = id;
  }

  /** Gives the host the address 10.0.0.ID. The first host has the switch, and must boot first. */
  async boot(first: Host): Promise<void> {
    await Promise.race([
      once(this.#init.stdout, 'data'),
      this.#closed.then(() => assert.fail('the host did not boot')),
    ]);
    if (first === this) await this.#ip('link add name eth0 type bridge');
    else
      await first.#ip(`link add name port${this.id} up master eth0 type veth peer name eth0 netns ${this.#init.pid}`);
    await this.#ip(`address add 10.0.0.${this.id}/24 dev eth0`);
    await this.#ip('link set eth0 up');
  }

  /** Runs a script in a new shell of the operator, and returns its stdout. If a command fails, the error has its `code` and its output. */
  async run(script: string, input = ''): Promise<string> {
    const at = `/proc/${this.#init.pid}/ns`;
    const enter = [`--mount=${at}/mnt`, `--net=${at}/net`, `--pid=${at}/pid_for_children`];
    const logIn = ['setpriv', '--reuid=alex', '--regid=alex', '--init-groups', '--reset-env'];
    const running = execute('nsenter', [
      ...enter,
      ...logIn,
      'bash',
      '--norc',
      '-euo',
      'pipefail',
      '-c',
      `cd\n${script}`,
    ]);
    running.child.stdin.on('error', () => undefined).end(input);
    return (await running).stdout;
  }

  /** Runs each line on a terminal, and confirms what it asks. Returns the screen. */
  async runConfirming(script: string): Promise<string> {
    let screen = '';
    for (const line of script.trim().split('\n'))
      screen += await this.run(`script --quiet --return --command ${quote(line)} /dev/null`, 'y\n');
    return screen;
  }

  read(path: string): Promise<string> {
    return this.run(`sudo cat ${path}`);
  }

  /** Saves a file as an editor does under sudo. */
  async write(path: string, text: string): Promise<void> {
    await this.run(`sudo mkdir -p "$(dirname ${path})"; sudo tee ${path}`, text);
  }

  async edit(path: string, change: (text: string) => string): Promise<void> {
    await this.write(path, change(await this.read(path)));
  }

  /** Waits until the unit's output since its last start matches, and returns the match. */
  async logs(unit: string, pattern: RegExp): Promise<RegExpExecArray> {
    let log = '';
    const probe = async () => {
      log = await this.run(`cat /run/units/${unit}.log`);
      return pattern.test(log) || log.endsWith('inactive\n');
    };
    await waitFor(() => `${pattern} in ${log}`, probe, { intervalMs: 300 });
    return pattern.exec(log) ?? assert.fail(`${unit} has ended on host ${this.id}:\n${log}`);
  }

  /** Waits until the service has started, and checks that all its files are its own. */
  async started(unit: string): Promise<void> {
    await this.logs(unit, /^\{"ready":true/m);
    assert.equal(await this.foreignFiles(), '');
  }

  foreignFiles(): Promise<string> {
    return this.run('sudo find /var/lib/fleetmq -ignore_readdir_race ! -user fleetmq');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#init.stdin.end();
    await this.#closed;
  }

  async #ip(command: string): Promise<void> {
    await execute('nsenter', [`--net=/proc/${this.#init.pid}/ns/net`, 'ip', ...command.split(' ')]);
  }
}

/** Boots 10.0.0.1 to 10.0.0.3. */
export async function bootHosts(stack: AsyncDisposableStack): Promise<Host[]> {
  const hosts: Host[] = [];
  for (const id of [1, 2, 3]) {
    const host = stack.use(new Host(id));
    hosts.push(host);
    await host.boot(hosts[0]);
  }
  return hosts;
}

function quote(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
