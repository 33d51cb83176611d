/**
 * Imports from three Kafka brokers under live writes, while the command and a broker of each cluster are killed. Java's consumer
 * then compares the clusters (java/Import.java), so the result does not depend on the command's own verification.
 */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { ImportCommand } from '../../../bench/kafka/import-command.ts';
import { startNode } from '../../../bench/peers/kafka.ts';
import { kafkaJars } from '../../../bench/peers/provision.ts';
import { writtenBytes } from '../../../bench/processes.ts';
import { freePorts } from '../../../bench/targets/server-process.ts';
import { runChecks, runJava, smallJvm } from '../java/java.ts';
import type { Suite } from '../suite.ts';

const loginModule = 'org.apache.kafka.common.security.scram.ScramLoginModule required';
const clientProperties = `security.protocol=SASL_PLAINTEXT
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=${loginModule} username="importer" password="secret";
`;
const peakMaxMb = 300;
/** About a quarter of the backlog. */
const killAfterBytes = 6_000_000;

/** The command gets only the SASL listeners. The brokers and the Java applications use the plain ones. */
async function startBrokers(directory: string, stack: AsyncDisposableStack) {
  const jars = join(await kafkaJars(), '*');
  const ports = await freePorts(9);
  const nodes = [1, 2, 3].map((id) => {
    const [port, controllerPort, saslPort] = ports.splice(0, 3);
    return { id, folder: join(directory, `kafka-${id}`), port, controllerPort, saslPort };
  });
  const starts = nodes.map(async (node) => {
    const listeners = `PLAINTEXT://127.0.0.1:${node.port},SASL_PLAINTEXT://127.0.0.1:${node.saslPort}`;
    const settings = [
      `listeners=${listeners},CONTROLLER://127.0.0.1:${node.controllerPort}`,
      `advertised.listeners=${listeners}`,
      'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms=SCRAM-SHA-512',
      `listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config=${loginModule};`,
      'log.cleaner.backoff.ms=1000',
      'log.cleaner.dedupe.buffer.size=4194304',
      'log.initial.task.delay.ms=0',
    ];
    return stack.use(await startNode(node, nodes, jars, settings, smallJvm));
  });
  await Promise.allSettled(starts);
  return {
    servers: await Promise.all(starts),
    plain: nodes.map(({ port }) => `127.0.0.1:${port}`),
    sasl: nodes.map(({ saslPort }) => `127.0.0.1:${saslPort}`),
  };
}

/** Writes to Kafka after the finish, and kills the first command that appends those records. */
async function appendLate(
  { directory, check },
  servers: string,
  admin,
  startImport: (...flags: string[]) => ImportCommand,
) {
  assert.ifError((await runJava(directory, 'Import', ['late', directory, servers], 'clients')).failure);
  await check('a run after the finish counts the late records', () => {
    const again = startImport();
    return again.until('the count', () => /received 60,?600 records/.test(again.notices));
  });
  const partitions = [0, 1, 2].map((partition) => ({ topic: 'plain', partition }));
  const sumOfEnds = async () =>
    (await admin.listOffsets(partitions, 'latest')).reduce((sum, { offset }) => sum + Number(offset), 0);
  const before = await sumOfEnds();
  const killed = startImport('--append-late');
  await waitFor('the first late records', async () => (await sumOfEnds()) > before, { timeoutMs: 180_000 });
  await killed[Symbol.asyncDispose]();
  console.log(`  --append-late was killed after ${(await sumOfEnds()) - before} of 60000 records`);
  await startImport('--append-late').untilSuccess();
}

export const suite: Suite = {
  client: '`fleetmq import kafka`',
  covers:
    'Six kinds of topics and a group from three Kafka 4.4.0 brokers with SCRAM, under live writes and four kills, with late records',
  async run(context) {
    const { directory, startCluster, check } = context;
    await using stack = new AsyncDisposableStack();
    const { fleet, address } = await startCluster();
    const kafka = await startBrokers(directory, stack);

    const stop = new AbortController();
    const writers = runJava(directory, 'Import', ['write', directory, kafka.plain.join()], 'clients', {
      signal: stop.signal,
    }).then(({ stderr, failure }) => {
      writeFileSync(join(directory, 'writers.log'), stderr);
      stop.abort();
      return failure && `${failure}\n${stderr.slice(-4_000)}`;
    });
    stack.defer(async () => {
      stop.abort();
      await writers;
    });
    const isReady = () => existsSync(join(directory, 'ready'));
    await waitFor('the backlog', () => isReady() || stop.signal.aborted, { timeoutMs: 300_000, intervalMs: 200 });
    if (!isReady()) throw new Error(await writers);

    const config = join(directory, 'client.properties');
    writeFileSync(config, clientProperties);
    const commands: ImportCommand[] = [];
    const startImport = (...flags: string[]) => {
      const source = ['--bootstrap-server', kafka.sasl.join(), '--command-config', config];
      commands.push(stack.use(new ImportCommand(['--url', fleet.url, ...source, ...flags])));
      return commands.at(-1);
    };
    stack.defer(() => writeFileSync(join(directory, 'import.log'), commands.map(({ notices }) => notices).join('\n')));

    const broker = fleet.processes.member('broker', 1);
    const killAtBytes = writtenBytes(broker) + killAfterBytes;
    const killed = startImport('--follow');
    // The kernel counts no bytes if the directory is in memory.
    await killed.until(
      'the first records',
      () => writtenBytes(broker) > killAtBytes || /caught up/.test(killed.notices),
    );
    await killed[Symbol.asyncDispose]();
    console.log(`  the command was killed ${/caught up/.test(killed.notices) ? 'after' : 'before'} it had caught up`);

    const follower = startImport('--follow');
    await follower.untilNotice('resuming');
    // This broker stays down, and is the first of the bootstrap servers.
    await kafka.servers[0][Symbol.asyncDispose]();
    await follower.untilNotice('caught up');
    await fleet.processes.kill('broker', 1, 'SIGKILL');
    await fleet.processes.restart('broker', 1);
    const seen = follower.notices.length;
    await check('--follow resumes after its kill, and keeps copying after that of a broker on each side', () =>
      follower.until('more records', () => new Set(follower.notices.slice(seen).match(/\S+ records copied/g)).size > 1),
    );

    writeFileSync(join(directory, 'stop'), '');
    assert.ifError(await writers);
    const stoppedAtMs = performance.now();
    await startImport('--quiet-for', '3s').untilSuccess();
    const seconds = ((performance.now() - stoppedAtMs) / 1_000).toFixed(1);
    await check(`the topics open ${seconds} s after the writers have stopped, and --follow then ends`, () =>
      follower.untilSuccess(),
    );
    const peakMb = Math.round(Math.max(...commands.map(({ peakMb }) => peakMb)));
    await check(`the command's peak memory is ${peakMb} MB`, () =>
      assert.ok(peakMb > 0 && peakMb < peakMaxMb, `the limit is ${peakMaxMb} MB`),
    );
    const survivors = kafka.plain.slice(1).join();
    await runChecks(context, 'Import', ['verify', directory, survivors, address]);
    await appendLate(context, survivors, fleet.client.admin, startImport);
    await runChecks(context, 'Import', ['verify-late', directory, survivors, address]);
  },
};
