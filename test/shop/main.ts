/**
 * `npm run shop` takes one application that uses every feature through a table of events. docs/internals/fault-testing.md has the
 * checks. The exit code is 1 after a fault, and 2 for invalid arguments or a missing requirement.
 *
 *   --cluster          Runs three machines with separate services. A restart, kill, pause or full disk affects one of them.
 *   --grow             Grows one server to three, in place of the usual events.
 *   --events NAME,...  Runs these events instead of all but `rush`. `upgrade` can only be the first.
 *   --minutes N        Repeats the events in a seeded order for that long, after an upgrade if the seed is odd.
 *   --seed S           Also chooses machines and the lengths of outages.
 *   --outage SECONDS   How long a killed server, a missing route or a full disk lasts, which is otherwise 3 to 12 s.
 *   --rate N           The units per second of each feature, by default 2.
 *   --memory MIB       The memory limit.
 *   --out DIRECTORY    Where the run creates its directory, which has the logs and report.json.
 *   --no-build         Reuses the installs of the previous run.
 *   --check            Only checks the requirements.
 */
import { mkdirSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { readArguments } from '@fleetmq/faults/harness';
import { preparations, prepare } from '../../scripts/test-preparation.ts';
import { print, refuse } from '../../scripts/tools.ts';
import { events } from './events.ts';
import { defaults, launchShop } from './launch.ts';
import { missingRequirement } from './requirements.ts';

const text = { type: 'string' };
const flag = { type: 'boolean', default: false };
const { values: flags } = readArguments('shop', {
  options: {
    cluster: flag,
    grow: flag,
    events: text,
    minutes: text,
    outage: text,
    seed: text,
    rate: text,
    memory: text,
    out: text,
    'no-build': flag,
    check: flag,
  },
});
const options = {
  isCluster: flags.cluster,
  grows: flags.grow,
  names: flags.events?.split(',') ?? defaults.names,
  minutes: numberOf('minutes'),
  outageSeconds: numberOf('outage'),
  seed: numberOf('seed') ?? defaults.seed,
  unitsPerSecond: numberOf('rate') ?? defaults.unitsPerSecond,
  memoryMiB: numberOf('memory') ?? defaults.memoryMiB,
};
const known = Object.keys(events);
const unknown = options.names.find((name) => !known.includes(name));
if (unknown !== undefined) refuse('shop', `unknown event "${unknown}": expected one of ${known.join(', ')}`);
if (options.names.lastIndexOf('upgrade') > 0) refuse('shop', 'upgrade can only be the first event');
if (flags.grow && (flags.cluster || flags.events || flags.minutes))
  refuse('shop', '--grow has its own machines and events: leave out --cluster, --events and --minutes');
const missing = missingRequirement();
if (missing !== undefined) refuse('shop', missing);
if (flags.check) process.exit(0);

if (!flags['no-build']) await build();
const parent = resolve(flags.out ?? tmpdir());
mkdirSync(parent, { recursive: true });
const out = mkdtempSync(join(parent, 'fleetmq-shop-'));
const hasPassed = await launchShop(out, options);
print(`shop: ${hasPassed ? 'passed' : 'FAILED'}; the logs and report.json are in ${out}`);
process.exitCode = hasPassed ? 0 : 1;

function numberOf(name: string): number | undefined {
  if (flags[name] === undefined) return undefined;
  const value = Number(flags[name]);
  if (!(value > 0 && Number.isFinite(value)))
    refuse('shop', `invalid --${name} "${flags[name]}": expected a positive number`);
  return value;
}

async function build(): Promise<void> {
  for (const preparation of preparations.filter(({ neededBy }) => neededBy.test('test/shop/server.test.ts'))) {
    print(`preparing the ${preparation.name}...`);
    const { failure, stdout, stderr } = await prepare(preparation);
    if (failure !== undefined) refuse('shop', `${failure}\n${stdout}${stderr}`);
  }
}
