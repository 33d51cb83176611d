/** Reports what a process can still do after it reaches its open file limit (`ulimit -n`), for node-disk.test.ts. */
import { closeSync, openSync } from 'node:fs';
import { openNodeDisk } from '../disk/node-disk.ts';
import { MetricsRegistry } from '../ops/metrics.ts';
import { addProcessMetrics } from '../ops/process-metrics.ts';

const disk = await openNodeDisk(process.argv[2] as string);
const metrics = new MetricsRegistry();
using _ = addProcessMetrics(metrics, { service: 'fixture', version: '0' });
await disk.writeFileAtomic('a', Uint8Array.of(1));

const opened: number[] = [];
const outcomeOf = (done: Promise<unknown>): Promise<string> =>
  done.then(
    () => 'done',
    (error: { code: string }) => error.code,
  );
const openAll = (): void => {
  try {
    for (;;) opened.push(openSync('/dev/null', 'r'));
  } catch {
    // The limit has been reached.
  }
};

openAll();
const atLimit = [disk.open('a', 'read'), disk.writeFileAtomic('a', Uint8Array.of(2)), disk.syncFolder('')];
const refused = await Promise.all(atLimit.map(outcomeOf));
const printsMemory = metrics.print().includes('fleetmq_memory_bytes{');
// One descriptor is not enough, because the write also opens the directory.
closeSync(opened.pop() as number);
const halfWay = await outcomeOf(disk.writeFileAtomic('a', Uint8Array.of(3)));
openAll();
const waiting = outcomeOf(disk.writeFileAtomic('b', Uint8Array.of(4)));
setImmediate(() => opened.map((file) => closeSync(file)));
const waited = await waiting;
const contents = [await disk.readFile('a'), await disk.readFile('b')].map((bytes) => bytes?.[0]);
process.stdout.write(JSON.stringify({ refused, printsMemory, halfWay, waited, contents }));
