/** A distributed Connect worker with exactly-once sources, and its REST API. */
import assert from 'node:assert/strict';
import { freePorts } from '../../../bench/targets/server-process.ts';
import { startConnect } from './java.ts';

const workerProperties = (address: string, port: number) => `
bootstrap.servers=${address}
listeners=http://127.0.0.1:${port}
group.id=connect
plugin.discovery=service_load
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
config.storage.topic=connect-configs
offset.storage.topic=connect-offsets
status.storage.topic=connect-status
config.storage.replication.factor=-1
offset.storage.replication.factor=-1
status.storage.replication.factor=-1
exactly.once.source.support=enabled
offset.flush.interval.ms=500
scheduled.rebalance.max.delay.ms=0
consumer.isolation.level=read_committed
consumer.session.timeout.ms=10000
`;

export async function connectWorker(directory: string, address: string, pom: 'connect' | 'debezium') {
  const [port] = await freePorts(1);
  const startWorker = () => startConnect(directory, 'cli.ConnectDistributed', workerProperties(address, port), pom);

  async function rest(method: string, path: string, body = undefined) {
    const options = { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${port}/connectors/${path}`, options);
    assert.ok(response.ok, `${method} ${path}: ${await response.clone().text()}`);
    return response;
  }

  return { startWorker, rest };
}
