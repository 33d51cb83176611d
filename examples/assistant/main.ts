/** Runs the assistant's worker and its backend. In production, these are separate programs, and you can run many of each. */
import { backendPassword, connectAs, url } from '../common/cluster.ts';
import { startBackend } from './backend.ts';
import { scriptedModel } from './model.ts';
import { startWorker } from './worker.ts';

await using client = await connectAs('assistant', backendPassword());

// To use a real model, pass your own function here. model.ts describes it.
const worker = startWorker(client, scriptedModel, Number(process.env.CONCURRENCY ?? 16));
worker.on('failed', (job, error) => console.log(`attempt ${job.attempt} has failed: ${error}`));

await using site = await startBackend(client, process.env.GATEWAY_URL ?? url, Number(process.env.PORT ?? 8000));
console.log(`open ${site.url}`);
await worker.done;
