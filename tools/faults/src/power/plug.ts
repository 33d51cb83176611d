/**
 * Simulates a power cut. It stops the processes and then shuts their disks down with the ext4 shutdown ioctl, without
 * flushing the journal (EXT4_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH, fs/ext4/ext4.h). From then on, nothing
 * reaches the image and every access fails with EIO. Unsynced data is gone after the next mount.
 *
 * The processes are stopped microseconds earlier, because a write or sync that is in flight during the ioctl can report
 * success although its data is lost (Linux 6.18, with both fdatasync and O_DSYNC). After a real power loss, no process
 * would be left to see that. Node has no ioctl, so a python3 process waits, ready to issue it.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { DomainError } from '@fleetmq/shared';

const program = `
import fcntl, json, os, signal, struct, sys
print("ready", flush=True)
for line in sys.stdin:
    try:
        target = json.loads(line)
        files = [os.open(folder, os.O_RDONLY) for folder in target["folders"]]
        for pid in target["pids"]:
            os.kill(pid, signal.SIGSTOP)
        for file in files:
            fcntl.ioctl(file, 0x8004587D, struct.pack("I", 2))
        for file in files:
            os.close(file)
        print("done", flush=True)
    except OSError as error:
        print(error, flush=True)
`;

export interface PlugTarget {
  /** The ext4 mount points. */
  readonly folders: readonly string[];
  /** The processes that use them. They are left stopped. */
  readonly pids: readonly number[];
}

export class Plug implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  private constructor(child: ChildProcess, lines: AsyncIterator<string>) {
    this.#child = child;
    this.#lines = lines;
  }

  /** Starts the Python process. It exits when its stdin closes, so it cannot outlive this process. */
  static async start(): Promise<Plug> {
    const child = spawn('python3', ['-c', program], { stdio: ['pipe', 'pipe', 'inherit'] });
    child.on('error', () => undefined); // `#expect` reports it when stdout closes.
    child.stdin.on('error', () => undefined);
    const plug = new Plug(child, createInterface({ input: child.stdout })[Symbol.asyncIterator]());
    await plug.#expect('ready');
    return plug;
  }

  /** Resolves when all the file systems are shut down. */
  async pull(target: PlugTarget): Promise<void> {
    this.#child.stdin?.write(`${JSON.stringify(target)}\n`);
    await this.#expect('done');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.pid === undefined) return;
    const ended = once(this.#child, 'exit');
    this.#child.kill('SIGKILL');
    await ended;
  }

  async #expect(word: string): Promise<void> {
    const { value, done } = await this.#lines.next();
    if (value !== word) {
      throw new DomainError('UNKNOWN_ERROR', `could not cut the power: ${done === true ? 'python3 exited' : value}`);
    }
  }
}
