/**
 * MirrorMaker 2's source connector, tuned for throughput. It runs in a standalone Connect worker, whose REST API can start
 * one copy after another in the same warm JVM.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeLowPort, Server } from '../targets/server-process.ts';
import { mirrorMakerJars } from './provision.ts';

export interface MirrorMaker extends AsyncDisposable {
  /** Starts to copy a topic from its beginning, under the same name. Returns the function that stops the copy. */
  copy(topic: string, tasks: number, compression: string): Promise<() => Promise<void>>;
}

/** The parallel collector has the highest throughput. */
const jvmFlags = ['-Xms1g', '-Xmx1g', '-XX:+UseParallelGC', '-Dorg.apache.logging.log4j.level=INFO'];
const tuning = {
  'emit.offset-syncs.enabled': false,
  'sync.topic.acls.enabled': false,
  'sync.topic.configs.enabled': false,
  'source.consumer.max.poll.records': 5_000,
  'source.consumer.max.partition.fetch.bytes': 4 << 20,
  'source.consumer.receive.buffer.bytes': -1,
  'producer.override.batch.size': 512 << 10,
  'producer.override.linger.ms': 50,
  'producer.override.max.request.size': 4 << 20,
  'producer.override.send.buffer.bytes': -1,
  // Connect's default is one request at a time. Idempotence keeps the order with more.
  'producer.override.enable.idempotence': true,
  'producer.override.max.in.flight.requests.per.connection': 5,
};

export async function startMirrorMaker(folder: string, source: string, target: string): Promise<MirrorMaker> {
  const jars = join(await mirrorMakerJars(), '*');
  const port = await freeLowPort();
  const file = join(folder, 'worker.properties');
  const settings = [
    `bootstrap.servers=${target}`,
    `listeners=http://127.0.0.1:${port}`,
    `offset.storage.file.filename=${join(folder, 'worker.offsets')}`,
    'plugin.discovery=service_load',
    ...['key', 'value', 'header'].map(
      (part) => `${part}.converter=org.apache.kafka.connect.converters.ByteArrayConverter`,
    ),
  ];
  writeFileSync(file, settings.join('\n'));
  const server = await Server.start({
    program: 'java',
    parameters: [...jvmFlags, '-cp', jars, 'org.apache.kafka.connect.cli.ConnectStandalone', file],
    cwd: folder,
    logFile: join(folder, 'mirror-maker.log'),
    port,
    readyText: 'Kafka Connect started',
    stopSignal: 'SIGKILL',
  });
  const call = async (method: string, path: string, body?: object): Promise<void> => {
    const request = { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${port}/connectors/${path}`, request);
    assert.ok(response.ok, await response.text());
  };
  let copies = 0;
  return {
    async copy(topic, tasks, compression) {
      // Connect stores progress by the connector's name, so a new name starts from the beginning.
      const name = `copy-${++copies}`;
      await call('PUT', `${name}/config`, {
        ...tuning,
        'connector.class': 'org.apache.kafka.connect.mirror.MirrorSourceConnector',
        'replication.policy.class': 'org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
        'source.cluster.alias': 'kafka',
        'source.cluster.bootstrap.servers': source,
        'target.cluster.bootstrap.servers': target,
        topics: topic,
        'tasks.max': tasks,
        'producer.override.compression.type': compression,
      });
      return () => call('DELETE', name);
    },
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
