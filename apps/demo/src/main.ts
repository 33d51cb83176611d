/**
 * `npm run demo`: a failover test on real data. Starts 3 controllers, 3 brokers and a gateway as processes, produces 200,000
 * flights (vega-datasets) with ACK_ALL, kills the broker that leads most partitions half-way through, reads everything back
 * through the gateway and straight from the brokers, and compares checksums per partition. It ends by querying them.
 *
 * `npm run demo -- --url URL [--brokers HOST:PORT,...]` does the same on a running cluster, without killing a broker.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { connect } from '@fleetmq/client/node';
import { type ServiceProcess, startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { readFlights } from './flights.ts';
import { consumeAll, produceAll, type Reading } from './flow.ts';
import { watchLeaders } from './leaders.ts';
import { compare, Ledger } from './ledger.ts';
import { printResult } from './print.ts';
import { queryFlights } from './queries.ts';
import { say } from './say.ts';

const partitions = 6;
const entryPoint = (role: string): string => fileURLToPath(import.meta.resolve(`@fleetmq/${role}/main`));

/** A cluster to work on. */
interface Cluster {
  readonly url: string;
  /** Empty if the brokers cannot be reached directly. */
  readonly brokers: readonly string[];
  /** Kills a broker with SIGKILL; undefined for a cluster that the demo did not start. */
  readonly kill: ((broker: number) => Promise<unknown>) | undefined;
}

async function run({ url, brokers, kill }: Cluster): Promise<boolean> {
  const flights = await readFlights();
  const topic = `flights-${Date.now()}`;
  await using mq = await connect({ url });
  await mq.admin.topics.create(topic, { partitions, replicationFactor: 3 });
  say(
    `created topic ${topic}: ${partitions} partitions, 3 replicas each; producing ${flights.length} records with ACK_ALL`,
  );

  const sent = new Ledger(partitions);
  const leaders = watchLeaders(mq, topic);
  const produced = await produceAll(mq, topic, flights, sent, async () => {
    if (kill === undefined) return;
    const victim = await leaders.busiest();
    say(`kill -9 of broker ${victim}, which leads most partitions`);
    leaders.startClock(victim);
    await kill(victim);
  });
  const outageMs = kill && (await leaders.outageMs());

  const readings: Reading[] = [];
  say('reading everything back through the gateway');
  readings.push(await consumeAll('out, through the gateway', mq, topic, new Ledger(partitions)));
  if (brokers.length > 0) {
    say('reading everything back straight from the brokers');
    await using direct = await connect({ brokers });
    readings.push(await consumeAll('out, from the brokers', direct, topic, new Ledger(partitions)));
  }
  const verdict = compare(sent, readings);
  say('querying the flights');
  const answers = await queryFlights(mq, topic);
  printResult({ produced, readings, outageMs, verdict, answers });
  const counted = answers.hours.reduce((sum, hour) => sum + hour.flights, 0);
  return verdict.lost === 0 && verdict.duplicated === 0 && verdict.differing === 0 && counted === flights.length;
}

async function runOnFleet(): Promise<boolean> {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-demo-'));
  const members: ServiceProcess[] = [];
  // However the demo ends, it leaves no processes or data behind.
  process.once('exit', () => {
    for (const member of members) member.signal('SIGKILL');
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.once(signal, () => process.exit(128 + constants.signals[signal]));
  }
  say(`starting 3 controllers, 3 brokers and a gateway; data in ${folder}`);
  const onStarted = (member: ServiceProcess): void => void members.push(member);
  await using fleet = await startFleetProcesses({ dataFolder: folder, entryPoint, onStarted });
  const kill = (broker: number): Promise<unknown> => fleet.kill('broker', broker);
  return await run({ url: fleet.url, brokers: fleet.brokerAddresses, kill });
}

const { values: flags } = parseArgs({ options: { url: { type: 'string' }, brokers: { type: 'string', default: '' } } });
const brokers = flags.brokers.split(',').filter((address) => address !== '');
if (flags.url === undefined && brokers.length > 0) throw new Error('--brokers needs --url');
const passed = flags.url === undefined ? await runOnFleet() : await run({ url: flags.url, brokers, kill: undefined });
process.exitCode = passed ? 0 : 1;
