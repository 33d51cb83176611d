/** Sets up and runs the shop's backend, keeps the ledgers of its features, and checks them against the cluster. */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import type { Client } from '@fleetmq/client/node';
import { checkRecords, type RecordEvent } from '@fleetmq/faults/records';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Feature, features, firstPartitions } from './app/features.ts';
import { projectOf } from './installs.ts';
import { Ledger, type Step } from './ledger.ts';
import { Daemon } from './site/daemon.ts';
import { replaceFile } from './site/replace-file.ts';
import { kafkaPort, proxyHost } from './site/settings.ts';
import type { Site } from './site/site.ts';

export const topicNames = [...new Set(features.flatMap(({ topics, queues }) => Object.keys({ ...topics, ...queues })))];
export const passwordFile = 'shop.password';

export async function setUpShop(site: Site): Promise<void> {
  replaceFile(passwordFile, await site.fleetmq('user create shop --generate-password'));
  await site.fleetmq('acl grant shop --operation all --topic * --group * --transactional-id * --resource token:shop');
  await site.fleetmq('acl grant shop --operation describe --cluster');
}

async function createTopics(site: Site, { topics = {}, queues = {} }: Feature): Promise<void> {
  await using client = await site.connect();
  const shared = { partitions: firstPartitions, ifNotExists: true };
  for (const [name, config] of Object.entries(topics)) await client.admin.topics.create(name, { ...shared, config });
  for (const [name, settings] of Object.entries(queues))
    await client.admin.queues.create(name, { ...shared, ...settings });
}

/** Runs a program of app/ on the installed client. Its argument has the site's addresses and `own`. */
export function startProgram(name: string, own: object): Daemon {
  const settings = {
    url: `https://${proxyHost}`,
    kafka: `${proxyHost}:${kafkaPort}`,
    passwordFile: resolve(passwordFile),
    ...own,
  };
  const [hook, program] = ['installed-client', name].map((each) => join(import.meta.dirname, 'app', `${each}.ts`));
  return new Daemon(name, [process.execPath, '--import', hook, program, JSON.stringify(settings)], {
    cwd: projectOf('current'),
    env: { ...process.env, NODE_EXTRA_CA_CERTS: resolve('certs/ca.crt') },
    hasChannel: true,
  });
}

export class Application {
  /** Only the open features have one. */
  readonly #ledgers = new Map<string, Ledger>();
  readonly #unitsPerSecond: number;
  #backend: Daemon | undefined;
  #history: RecordEvent[] = [];

  constructor(unitsPerSecond: number) {
    this.#unitsPerSecond = unitsPerSecond;
  }

  start(): void {
    const firstUnit = Math.max(0, ...this.#ledgers.values().map(({ nextUnit }) => nextUnit));
    this.#backend = startProgram('backend', { firstUnit, unitsPerSecond: this.#unitsPerSecond });
    this.#history = [];
    this.#backend.child.on('message', ({ event, feature, step, unit }) => {
      if (event !== undefined) this.#history.push(event);
      else this.#ledgers.get(feature).record(step, unit, Date.now());
    });
    this.#backend.child.send([...this.#ledgers.keys()]);
  }

  /** Opens the features that the site's release can serve, unless they are open already. */
  async openFeatures(site: Site): Promise<void> {
    const canOpen = ({ name, hasSmallClient }) =>
      !this.#ledgers.has(name) && (site.release === 'current' || !hasSmallClient);
    const added = features.filter(canOpen);
    for (const feature of added) {
      await createTopics(site, feature);
      this.#ledgers.set(feature.name, new Ledger(feature));
    }
    this.#backend.child.send(added.map(({ name }) => name));
  }

  async kill(): Promise<void> {
    await this.#backend.stop('SIGKILL');
  }

  restoreTo(backupTimeMs: number): void {
    for (const ledger of this.#ledgers.values()) ledger.restoreTo(backupTimeMs);
  }

  count(step: Step): number {
    return this.#ledgers.values().reduce((sum, { counts }) => sum + counts[step], 0);
  }

  takeLongestWaitMs(): number {
    return Math.max(...this.#ledgers.values().map((ledger) => ledger.takeLongestWaitMs()));
  }

  /** Waits until every feature has delivered all that it has acknowledged, and a new unit. Returns the last to do so. */
  async catchUp(): Promise<string> {
    let slowest = '';
    const catchUp = async ([name, ledger]) => {
      const end = ledger.nextUnit;
      const whyBehind = () => ledger.whyBehind(end);
      await waitFor(whyBehind, () => whyBehind() === undefined, { intervalMs: 100 });
      slowest = name;
    };
    await Promise.all(this.#ledgers.entries().map(catchUp));
    return slowest;
  }

  /** The newest records are always `unseen`, because the load never stops. `catchUp` waits for them instead. */
  checkHistory(): void {
    const { findings, counts } = checkRecords(this.#history);
    const anomalies = findings.filter(({ name }) => name !== 'unseen');
    assert.deepEqual(anomalies, []);
    assert.ok(counts.acknowledged > 0 && counts.polled > 0, 'the history has writes and reads');
  }

  /** Reads everything again. A unit can take a moment to have its effect, as when its job is still running. */
  async checkStored(client: Client): Promise<void> {
    const check = async ({ name, readStored }) => {
      const ledger = this.#ledgers.get(name);
      const end = ledger.nextUnit;
      let missing = [];
      const isComplete = async () => {
        missing = ledger.missingFrom(await readStored(client, ledger.acknowledgedBefore(end)), end);
        return missing.length === 0;
      };
      await waitFor(() => `${name}: acknowledged but not stored: ${missing}`, isComplete, { intervalMs: 1_000 });
    };
    await Promise.all(features.filter(({ name }) => this.#ledgers.has(name)).map(check));
  }
}
