/** Runs the assistant's worker, and serves its page. In production, these are separate programs. */
import { connect } from '@fleetmq/client/node';
import { scriptedModel } from './model.ts';
import { servePage } from './serve.ts';
import { createTopics, startWorker } from './worker.ts';

const url = process.env.FLEETMQ_URL ?? 'http://127.0.0.1:7600';
await using client = await connect({ url, defaults: '0.8' });
await createTopics(client);

// To use a real model, pass your own function here. model.ts describes it.
const worker = startWorker(client, scriptedModel);
worker.on('failed', (job, error) => console.log(`attempt ${job.attempt} has failed: ${error}`));

await using site = await servePage(url, Number(process.env.PORT ?? 8000));
console.log(`open ${site.url}`);
await worker.done;
