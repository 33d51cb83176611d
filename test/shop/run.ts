/**
 * Takes the shop through its events, and checks it after each. launch.ts starts this as the first process of its own namespaces, so
 * everything that it starts or mounts ends with it. The first fault ends it with an uncaught error.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { seededRandom } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { print } from '../../scripts/tools.ts';
import { kindOf } from '../../services/broker/src/domain/erasure-status/file-kinds.ts';
import { filesWithoutRow } from '../erasure/testing/file-kinds.ts';
import { Application, setUpShop } from './application.ts';
import { events } from './events.ts';
import { growthEvents } from './growth.ts';
import { createMeter, createTable } from './report.ts';
import { Site } from './site/site.ts';

assert.equal(process.pid, 1, 'start this with `npm run shop`');
const options = JSON.parse(process.argv[2]);
const { isCluster, grows, names, minutes, outageSeconds, seed, unitsPerSecond, memoryMiB, group } = options;
const random = seededRandom(seed);
const below = (count: number) => Math.floor(random.next() * count);
const outageMs = () => 1_000 * (outageSeconds ?? 3 + below(10));
/** A cluster's upgrade takes minutes, which would leave every short soak no time for other events. */
const skipsUpgrade = minutes !== undefined && names.length > 1 && seed % 2 === 0;
const release = names[0] === 'upgrade' && !skipsUpgrade ? 'last' : 'current';
const site = new Site({ isCluster, grows, release, group, limitBytes: memoryMiB * 2 ** 20 });
const application = new Application(unitsPerSecond);
const measure = createMeter(site, application);
const { heading, formatRow } = createTable(grows);
const rows = [];

print(`Starting ${isCluster ? 'a cluster' : 'one server'} of the ${release} release, with seed ${seed}`, heading);
await site.open();
await setUpShop(site);
application.start();
await check({ event: 'start' });
const outcomes = grows ? growthEvents(site, application, outageMs) : namedEvents();
for await (const outcome of outcomes) await check(outcome);
const usedPerUnit = Math.round(rows.at(-1).usedBytes / application.count('acknowledged'));
print(`The shop has passed ${rows.length - 1} events. The disks hold ${usedPerUnit} bytes per unit.`);
process.exit(0);

async function* namedEvents() {
  for (const name of minutes === undefined ? names : seededOrder()) {
    const machine = site.machines[below(site.machines.length)];
    writeFileSync('events.log', `${new Date().toISOString()} ${name} ${machine.services[0].host}\n`, { flag: 'a' });
    await events[name]({ site, application, machine, outageMs: outageMs() });
    yield { event: name };
  }
}

/** Goes through the events in shuffled rounds until the time is over. There is only one upgrade. */
function* seededOrder() {
  if (release === 'last') yield 'upgrade';
  const repeatable = names.filter((name) => name !== 'upgrade');
  const round = [];
  while (repeatable.length > 0 && performance.now() < minutes * 60_000) {
    if (round.length === 0) round.push(...repeatable);
    yield round.splice(below(round.length), 1)[0];
  }
}

async function check(outcome: { event: string }): Promise<void> {
  await application.openFeatures(site);
  const endedMs = performance.now();
  const slowest = await application.catchUp();
  const catchUpMs = performance.now() - endedMs;
  await using client = await site.connect();
  await application.checkStored(client);
  application.checkHistory();
  await waitUntilHealthy(client);
  checkFileKinds();
  rows.push({ ...outcome, catchUpMs, slowest, ...measure() });
  writeFileSync('report.json', JSON.stringify(rows, null, 2));
  print(formatRow(rows.at(-1)));
}

function checkFileKinds(): void {
  const roles = ['server', 'controller', 'broker', 'gateway'] as const;
  const files = site.machines.flatMap(({ disk }) =>
    roles.flatMap((role) => filesWithoutRow(role, join(disk.path, 'data', role))),
  );
  const objects = [...site.store.writtenKeys].filter((key) => kindOf('store', key) === undefined);
  assert.deepEqual([...files, ...objects], [], 'these have no row in file-kinds.ts');
}

async function waitUntilHealthy({ admin }): Promise<void> {
  let conditions = [];
  const areCleared = async () => {
    conditions = await admin.conditions();
    return conditions.length === 0;
  };
  await waitFor(() => `the conditions clear: ${JSON.stringify(conditions)}`, areCleared, { intervalMs: 1_000 });
  await admin.backup.sync();
}
