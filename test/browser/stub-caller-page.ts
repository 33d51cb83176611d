/** A page that runs the test kit's stub caller over gRPC-Web: it produces, transforms exactly once, and reads the result in a group. */
import { createGrpcWebTransport } from '@connectrpc/connect-web';
import { consume, StubProducer, Stubs, Transformer, writeStyles } from '@fleetmq/faults/stub-caller';

const baseUrl = new URLSearchParams(location.search).get('gateway');
const ignore = () => () => undefined;
const stubs = new Stubs({
  transport: createGrpcWebTransport({ baseUrl }),
  timers: { after: (delayMs, callback) => setTimeout(callback, delayMs) },
  history: { sends: ignore, transforms: ignore, subscribes: ignore, polls: ignore },
  timeoutMs: 60_000,
});
// A browser cannot stream requests.
const styles = writeStyles.filter(({ isStreamed }) => !isStreamed);
const page = { delivered: [], transactions: 0, failure: undefined, styleCount: styles.length, produce };

function produce(partition, values) {
  return new StubProducer(stubs, { identity: 'key', isStreamed: false }).send([{ topic: 'input', partition, values }]);
}

const transformer = new Transformer(stubs, {
  groupId: 'transformers',
  topic: 'input',
  output: 'output',
  transactionalId: 'page',
  maxAgeSeconds: 2,
  newId: () => crypto.randomUUID(),
  writesMax: 3,
  nextStyle: () => styles[page.transactions++ % styles.length],
});

const reading = consume(stubs, { groupId: 'readers', topic: 'output', commitEvery: 7, maxAgeSeconds: 2 }, (records) => {
  page.delivered.push(...records.map(({ value }) => value));
});
Promise.all([transformer.run(), reading]).catch((error) => {
  page.failure = String(error);
});
Object.assign(window, { page });
