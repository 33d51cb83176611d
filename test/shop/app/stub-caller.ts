/** Runs the test kit's stub caller, which has only generated gRPC clients, as it also does in the simulator's "stubs" scenario. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { createGrpcTransport } from '@connectrpc/connect-node';
import type { Client } from '@fleetmq/client/node';
import { consume, type StubHistory, StubProducer, Stubs, Transformer, writeStyles } from '@fleetmq/faults/stub-caller';
import { isOutage } from './outage.ts';
import type { Login } from './work-caller.ts';

interface Context {
  /** It only reads the cluster's feature level. */
  readonly client: Client;
  readonly login: Login;
  readonly history: StubHistory;
  deliver(unit: number): void;
}

/** From this `metadata.version`, a transaction's writes can have keys, and records can name their transaction. */
const allStylesLevel = 23;
/** This is the only style that release 0.7.0 handles correctly. */
const numbered = { identity: 'sequence', joinsBy: 'request', isStreamed: false };

/** Copies `input` to `output` and reads that. Returns the function that produces a unit to a partition of `input`. */
export function runStubCaller({ client, login, history, deliver }: Context, input: string, output: string) {
  const logIn = (next) => (request) => {
    request.header.set('authorization', `Basic ${btoa(`${login.username}:${login.password()}`)}`);
    return next(request);
  };
  const transport = createGrpcTransport({ baseUrl: login.url, interceptors: [logIn] });
  const timers = { after: (delayMs, callback) => setTimeout(callback, delayMs) };
  const stubs = new Stubs({ transport, timers, history, timeoutMs: 20_000 });

  let styles = [numbered];
  let transactions = 0;
  void waitForLevel(client, allStylesLevel).then(() => {
    styles = writeStyles;
  });
  const transformer = new Transformer(stubs, {
    groupId: `${input}-transformers`,
    topic: input,
    output,
    transactionalId: `${input}-transformer`,
    newId: randomUUID,
    writesMax: 8,
    nextStyle: () => styles[transactions++ % styles.length],
  });
  const reading = consume(stubs, { groupId: `${output}-readers`, topic: output, commitEvery: 3 }, (records) => {
    for (const { value } of records) deliver(Number(value));
  });
  void Promise.race([transformer.run(), reading]).then(() => assert.fail('a loop of the stub caller has ended'));

  const producers = [false, true].map((isStreamed) => new StubProducer(stubs, { identity: 'key', isStreamed }));
  return (unit: number, partition: number) => {
    const producer = producers[Math.floor(unit / 2) % producers.length];
    return producer.send([{ topic: input, partition, values: [String(unit)] }]);
  };
}

async function waitForLevel(client: Client, wanted: number): Promise<void> {
  for (;;) {
    try {
      const features = await client.admin.features.list();
      if (features.find(({ name }) => name === 'metadata.version').level >= wanted) return;
    } catch (error) {
      if (!isOutage(error)) throw error;
    }
    await sleep(1_000);
  }
}
