/** The events of `--grow`: one server becomes three, which then lose a machine in every way, and the first is replaced. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '@fleetmq/shared/testing/wait';
import type { Application } from './application.ts';
import { createProbeTopic, DelayProbe } from './delay-probe.ts';
import type { Machine, Site } from './site/site.ts';

/** Each begins a fault, and returns the function that ends it. */
const faults = {
  async kill(site: Site, { services }: Machine) {
    await site.stop(services, 'SIGKILL');
    return () => site.start(services);
  },

  freeze(_: Site, { services: [server] }: Machine) {
    server.signal('SIGSTOP');
    return () => server.signal('SIGCONT');
  },

  cut(_: Site, { network }: Machine) {
    network.cut();
    return () => network.connect();
  },
};

/** The faults that follow the growth, in order. `index` is that of the machine that fails, by default the controllers' leader. */
const faultPlan = [
  ...Object.entries(faults).map(([kind, begin]) => ({ kind, begin })),
  { kind: 'full-disk', begin: fillDisk, index: 2 },
  { kind: 'replace', begin: destroy, index: 0 },
];

/** Yields each event's name and delays when it has ended. */
export async function* growthEvents(site: Site, application: Application, outageMs: () => number) {
  await upgrade(site);
  yield { event: 'upgrade' };

  const failedBefore = application.count('failed');
  const probe = await startProbe(site, 0);
  for (const machine of site.machines.slice(1)) await join(site, machine);
  await waitForThree(site);
  yield { event: 'grow', writeMs: await probe.finish() };
  assert.equal(application.count('failed'), failedBefore, 'no request fails while the cluster grows');

  for (const fault of faultPlan) {
    yield await suffer(site, { ...fault, outageMs: outageMs() });
  }
}

/** One restart brings both the new release and the address. */
async function upgrade(site: Site): Promise<void> {
  const [server] = site.services;
  {
    await using client = await site.connect();
    await createProbeTopic(client);
  }
  await site.stop([server], 'SIGTERM');
  site.release = 'current';
  server.configure({ 'cluster.address': server.host });
  await site.start([server]);
  await site.fleetmq('cluster upgrade --yes');
}

/** The invitation decides the security mode, and later starts must work without it. */
async function join(site: Site, { services: [server] }: Machine): Promise<void> {
  writeFileSync('invitation', await site.fleetmq('cluster invite'), { mode: 0o600 });
  server.configure({ 'security.mode': undefined, 'security.bootstrap.password-file': undefined });
  server.configure({ 'cluster.address': server.host, 'join-file': 'invitation' });
  await site.start([server]);
  server.configure({ 'join-file': undefined });
  rmSync('invitation');
}

async function fillDisk(site: Site, { disk }: Machine) {
  disk.fill();
  await using client = await site.connect();
  await waitFor('the verdict', async () => !(await client.admin.servers.list()).canLoseServer, { intervalMs: 500 });
  return () => disk.remove('ballast');
}

async function destroy(site: Site, machine: Machine) {
  await site.stop(machine.services, 'SIGKILL');
  machine.disk.remove('data');
  return async () => {
    await site.fleetmq('cluster remove-server 1 --yes');
    await join(site, machine);
  };
}

/** One producer starts at the failing machine's gateway, and one at the next. Both must resume before the fault ends. */
async function suffer(site: Site, fault) {
  const leaderIndex = (await balanceLeaders(site)) - 1;
  const { kind, begin, outageMs, index = leaderIndex } = fault;
  const probes = await Promise.all([index + 1, index].map((first) => startProbe(site, first)));
  const event = `${kind} ${index + 1}${index === leaderIndex ? ' (leader)' : ''}`;
  const takeLongest = () => Promise.all(probes.map((probe) => probe.takeLongestMs()));
  await takeLongest();
  writeFileSync('events.log', `${new Date().toISOString()} ${event}\n`, { flag: 'a' });
  const end = await begin(site, site.machines[index]);
  await sleep(outageMs);
  const [writeMs, movedWriteMs] = await takeLongest();
  await end();
  await waitForThree(site);
  const returnWriteMs = Math.max(...(await Promise.all(probes.map((probe) => probe.finish()))));
  return { event, writeMs, movedWriteMs, returnWriteMs };
}

async function startProbe(site: Site, firstGateway: number): Promise<DelayProbe> {
  return new DelayProbe(await site.connect(firstGateway));
}

/** Makes every machine lead its partitions again after an earlier fault. Returns the ID of the controllers' leader. */
async function balanceLeaders(site: Site): Promise<number> {
  await using client = await site.connect();
  await client.admin.leaders.elect([]);
  const { controllers } = await client.admin.describeCluster();
  return controllers.find(({ leader }) => leader).controllerId;
}

async function waitForThree(site: Site): Promise<void> {
  await using client = await site.connect();
  let listing = {};
  const isComplete = async () => {
    listing = await client.admin.servers.list();
    return listing.activity === '' && listing.canLoseServer;
  };
  await waitFor(() => `three servers are complete: ${JSON.stringify(listing)}`, isComplete, { intervalMs: 500 });
  assert.deepEqual(listing.leftAlone, []);
}
