/**
 * A fake service for the tests of fleet-processes.ts. It prints the ready line and handles SIGTERM, or fails if its
 * flags say so. It logs its start and stop to `journal`, so that a test can check the order.
 */
import * as fs from 'node:fs';

const flags = new Map(process.argv.slice(2).map((flag) => flag.replace(/^--/, '').split('=', 2) as [string, string]));
const flag = (name: string): string => flags.get(name) ?? '';
const name =
  flag('quorum.peers') !== ''
    ? `controller-${flag('node.id')}`
    : flag('data.folder') === ''
      ? 'gateway'
      : `broker-${flag('node.id')}`;
const note = (what: string): void => fs.appendFileSync(flag('journal'), `${what} ${name}\n`);

if (flag('fail') === name) {
  process.stderr.write('{"level":"info"}\nfleetmq broker: port in use: something listens on 127.0.0.1:1 already\n');
  process.exit(3);
}
const listener = (which: string) => ({
  host: flag(`listen.${which}.host`),
  port: Number(flag(`listen.${which}.port`)),
});
// Reports the flag and the environment variable as fake listeners, since that is what the ready line can carry.
const told = { rack: { host: flag('node.rack'), port: 0 }, env: { host: process.env['FIXTURE_LIFE'], port: 0 } };
// Install the handler first, because the parent may send SIGTERM as soon as it reads the ready line.
const stop = (): void => {
  note('stop');
  process.exit(0);
};
process.on('SIGTERM', stop);
process.stdin.on('end', stop).resume();
note('start');
process.stdout.write(`noise\n${JSON.stringify({ ready: true, listeners: { ops: listener('ops'), ...told } })}\n`);
setInterval(() => undefined, 60_000);
