import { join } from 'node:path';
import { startKafka } from '../../../bench/peers/kafka.ts';
import { runChecks, smallJvm } from '../java/java.ts';
import type { Suite, SuiteContext } from '../suite.ts';

function runAgainst(context: SuiteContext, server: string, address: string, processIds: readonly number[]) {
  const check = (name, body) => context.check(`${server}: ${name}`, body);
  const args = [address, join(context.directory, `state-${server}`), ...processIds.map(String)];
  return runChecks({ ...context, check }, 'StreamsTimeouts', args);
}

export const suite: Suite = {
  client: 'Kafka Streams 4.4.0',
  covers: '`exactly_once_v2` with default settings, through slow records and a frozen server, on FleetMQ and on Kafka',
  async run(context) {
    const { fleet, address } = await context.startCluster();
    const processIds = fleet.processes.members.map(({ pid }) => pid);
    await runAgainst(context, 'FleetMQ', address, processIds);
    const kafka = await startKafka(join(context.directory, 'kafka'), smallJvm);
    await using server = kafka.server;
    await runAgainst(context, 'Kafka', kafka.address, [server.pid]);
  },
};
