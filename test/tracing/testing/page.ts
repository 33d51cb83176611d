/** A web app that traces one record from a click to its own handler. */
import { openTelemetry } from '@fleetmq/client/tracing';
import { connect } from '@fleetmq/client/web';
import { StackContextManager } from '@opentelemetry/sdk-trace';
import { inSpan, startApp } from './app.ts';

async function traceClick({ url, receiverUrl, topic }) {
  const provider = startApp('browser', receiverUrl, new StackContextManager());
  const tracing = openTelemetry();
  const client = await connect({ url, tracing });
  const admin = await inSpan('set up', () => client.admin.topics.create(`${topic}-archive`));
  const click = await inSpan('click', () => client.producer().send(topic, 'one coffee'));
  for await (const record of client.consumer({ topic, from: 'earliest', until: 'end' })) {
    await tracing.process(record, () => inSpan('render', () => undefined));
  }
  await client.close();
  await provider.shutdown();
  return { admin, click };
}

Object.assign(window, { traceClick });
