/**
 * What the shop lives through, as one row per event. The operator follows the manual. An event ends when its cause is removed, and
 * run.ts then checks the shop. A `sleep` here is how long an event lasts.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Application, passwordFile, topicNames } from './application.ts';
import { rush } from './rush.ts';
import { replaceFile } from './site/replace-file.ts';
import type { Machine, Site } from './site/site.ts';

interface Scene {
  readonly site: Site;
  readonly application: Application;
  /** The seed chooses the machine that fails, and how long it stays so. */
  readonly machine: Machine;
  readonly outageMs: number;
}

export const events: Record<string, (scene: Scene) => Promise<unknown>> = {
  // A run that begins with this event starts on the last release.
  async upgrade({ site }) {
    site.release = 'current';
    await restartInTurn(site, site.services);
    await site.fleetmq('cluster upgrade --yes');
  },

  // This row of the report has the costs without a fault.
  calm: () => sleep(20_000),

  restart: ({ site, machine }) => restartInTurn(site, machine.services),

  async kill({ site, machine, outageMs }) {
    await site.stop(machine.services, 'SIGKILL');
    await sleep(outageMs);
    await site.start(machine.services);
  },

  async pause({ machine }) {
    for (const service of machine.services) service.signal('SIGSTOP');
    await sleep(30_000);
    for (const service of machine.services) service.signal('SIGCONT');
  },

  // Traefik first loads a configuration without our route, and is then restarted with the right one.
  async 'proxy-reload'({ site, outageMs }) {
    site.proxy.configure([]);
    await sleep(outageMs);
    await site.proxy.stop();
    site.proxy.start();
  },

  async 'full-disk'({ site, machine, outageMs }) {
    machine.disk.fill();
    await waitForCondition(site, 'DISK_FULL');
    await sleep(outageMs);
    machine.disk.remove('ballast');
  },

  async 'offline-store'({ site, application }) {
    site.store.goOffline();
    await waitForCondition(site, 'BACKUP_FAILING');
    await application.catchUp();
    await site.store.goOnline();
  },

  // The shop's password, and with it every page's token, the store's key and all certificates change.
  async 'rotate-credentials'({ site }) {
    replaceFile(passwordFile, await site.fleetmq('user set-password shop --generate-password --keep-previous 1h'));
    site.store.rotateKey();
    await site.issueCertificates();
    site.proxy.configure();
    await site.fleetmq('user revoke-previous-password shop');
  },

  async 'add-partitions'({ site }) {
    await using client = await site.connect();
    for (const name of topicNames) {
      const partitions = await client.admin.listOffsets(name, 'latest');
      // The shop's tables keep their keys in the first partitions.
      await client.admin.topics.addPartitions(name, partitions.length + 1, { force: true });
    }
    // Producers take this long to use them.
    await sleep(30_000);
  },

  // Every disk is lost. Only here is the shop restarted, as the backup guide requires.
  async restore({ site, application }) {
    const { backupTimeMs } = JSON.parse(await site.fleetmq('backup status -o json'));
    await application.catchUp();
    await site.stop(site.services, 'SIGKILL');
    await application.kill();
    for (const { disk } of site.machines) disk.remove('data');
    await site.start(site.services);
    await site.fleetmq('backup restore --yes');
    application.restoreTo(backupTimeMs);
    application.start();
  },

  rush: ({ site, machine }) => rush(site, () => restartInTurn(site, machine.services)),
};

async function restartInTurn(site: Site, services: Machine['services']): Promise<void> {
  for (const service of services) {
    await site.stop([service], 'SIGTERM');
    await site.start([service]);
    await site.fleetmq('cluster health --nodes --exit-when-healthy');
  }
}

async function waitForCondition(site: Site, wanted: string): Promise<void> {
  await using client = await site.connect();
  const isRaised = async () => (await client.admin.conditions()).some(({ code }) => code === wanted);
  await waitFor(`the cluster reports ${wanted}`, isRaised, { intervalMs: 1_000 });
}
