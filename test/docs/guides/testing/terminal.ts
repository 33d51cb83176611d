import type { Guide } from '../../testing/guide.ts';

/** Runs each line on a terminal, where commands ask before they destroy anything, and answers "y". Returns the screen. */
export async function runConfirming(guide: Guide, script: string): Promise<string> {
  let screen = '';
  for (const line of script.trim().split('\n')) {
    const quoted = `'${line.replaceAll("'", `'\\''`)}'`;
    screen += await guide.run(`script --quiet --return --command ${quoted} /dev/null <<< y`);
  }
  return screen;
}

/** Starts `fleetmq server` or `fleetmq dev` in a second terminal, and waits for its line of JSON. */
export async function serve(guide: Guide, script: string) {
  const program = guide.start(script);
  const [line] = await program.prints(/^\{(?!.*"level":).*\}$/m);
  const stop = () => {
    program.child.kill('SIGTERM');
    return program.closed;
  };
  return { ready: JSON.parse(line), stop };
}
