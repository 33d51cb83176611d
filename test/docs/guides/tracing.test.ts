import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { inSpan, startApp } from '../../tracing/testing/app.ts';
import { startOtlpReceiver, treeOf } from '../../tracing/testing/otlp-receiver.ts';
import { Guide, needsBash } from '../testing/guide.ts';
import { serve } from './testing/terminal.ts';

test("the tracing guide's setup and code give the trace that it shows", needsBash, async () => {
  await using stack = new AsyncDisposableStack();
  const receiver = stack.adopt(await startOtlpReceiver(), (each) => each.close());
  const provider = startApp('app', receiver.url, new AsyncLocalStorageContextManager());
  stack.defer(() => provider.shutdown());
  const replace = { 'http://localhost:4318': receiver.url, 'fleetmq dev': 'fleetmq dev --free-ports' };
  const guide = stack.use(new Guide('docs/operating/tracing.md', { replace, env: { OTEL_BSP_SCHEDULE_DELAY: '20' } }));
  // One process plays both of the page's applications.
  const shown = [...guide.take('checkout').matchAll(/^(\S+) +(\S+(?: \S+)*)/gm)].map(([line, service, name]) => {
    const depth = line.lastIndexOf(name) - 'fleetmq-gateway  '.length;
    return `${' '.repeat(depth)}${service.replace(/shop|billing/, 'app')} ${name}`;
  });

  const { ready } = await serve(guide, guide.take('fleetmq dev'));
  guide.replace['localhost:7600'] = ready.gateway.url;
  const untraced = stack.use(await connect({ url: ready.gateway.url }));
  await untraced.admin.topics.create('orders', { partitions: 1 });
  await untraced.producer().send('orders', 'not traced');

  const charge = () => inSpan('charge card', () => undefined);
  const running = inSpan('checkout', () => guide.js('openTelemetry()', { charge }));
  stack.defer(() => guide.value('client').close());
  const spansNamed = (name) => receiver.spans.filter((span) => span.name === name);
  await Promise.race([running, waitFor('both records', () => spansNamed('charge card').length === 2)]);

  const client = guide.value('client');
  const [consumer, other] = [1, 2].map(() => client.consumer({ topic: 'orders', from: 'earliest', until: 'end' }));
  await guide.js('tracing.process', { consumer, other, insertRows: () => inSpan('insert rows', () => undefined) });
  guide.end();
  await waitFor(
    'the spans of both loops',
    () => spansNamed('charge card').length === 4 && spansNamed('insert rows').length > 0,
  );
  await client.close();

  const traceId = await running;
  let tree: string[] = [];
  await waitFor(
    () => `the trace\n${shown.join('\n')}\nin\n${tree.join('\n')}`,
    () => {
      const spans = receiver.spans.filter((span) => span.traceId === traceId);
      tree = treeOf(spans).map((line) => line.replace(/(?<=^ *\S+) \w+| \[.*/g, ''));
      return shown.every((line) => tree.includes(line));
    },
  );
  const writes = receiver.spans.filter(({ service, events }) => service === 'fleetmq-broker' && events.length > 0);
  assert.deepEqual(new Set(writes.map((span) => span.traceId)), new Set([traceId]), 'the untraced send has no spans');
});
