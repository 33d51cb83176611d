/** Starts all systems side by side, and measures each of them once in every round. */
import { npmModules } from '../peers/provision.ts';
import type { Measurement, Rounds } from '../results.ts';
import { say } from '../say.ts';
import { untilIdle } from '../slices.ts';
import type { SuiteOptions } from '../suite.ts';
import { startSecuredServer } from './secured-server.ts';
import { startCentrifugo } from './servers/centrifugo.ts';
import { serveWithFleetMq } from './servers/fleetmq.ts';
import { startBareServer, startSocketIo } from './servers/node-peer.ts';
import type { PushServer } from './servers/push-server.ts';
import { Site } from './site.ts';

/** One system's entry in a row. */
export interface Figure {
  readonly title: string;
  readonly unit: string;
  readonly value: number;
}

/** The rows of each round. */
export type Series = Measurement[][];

/** Runs `measure` with fresh servers, and joins the series that it returns. */
export async function compareSystems(
  options: SuiteOptions,
  measure: (sites: readonly Site[], options: SuiteOptions) => Promise<Series[]>,
): Promise<Rounds> {
  await using stack = new AsyncDisposableStack();
  const sites = await startSites(stack, options);
  const series = await measure(sites, options);
  const rounds = Array.from({ length: options.runs }, (_, round) => series.flatMap((each) => each[round] ?? []));
  const versions = sites.flatMap(({ name, server }) => (server.version === undefined ? [] : [[name, server.version]]));
  return { rounds, versions: Object.fromEntries(versions) };
}

async function startSites(stack: AsyncDisposableStack, options: SuiteOptions): Promise<Site[]> {
  const modules = await npmModules('push');
  const http2 = stack.use(await startSecuredServer(options, 'http2'));
  const http1 = stack.use(await startSecuredServer(options, 'http1'));
  const context = { stack, folder: options.folder, modules, tls: http2.tls };
  const siteOf = (name: string, server: PushServer, { ca } = http2.tls): Site => stack.use(new Site(name, server, ca));
  return [
    siteOf('FleetMQ', await serveWithFleetMq(stack, http2, 'fleetmq-http2')),
    siteOf('FleetMQ, HTTP/1.1', await serveWithFleetMq(stack, http1, 'fleetmq-http1'), http1.tls),
    siteOf('Centrifugo', await startCentrifugo(context)),
    siteOf('Socket.IO', await startSocketIo(context)),
    siteOf('Bare server', await startBareServer(context)),
  ];
}

/** Round 0 warms the servers up, and is not counted. */
export async function measureRounds(
  sites: readonly Site[],
  runs: number,
  measure: (site: Site, round: number) => Promise<Figure[]>,
): Promise<Series> {
  const rounds: Series = [];
  for (let round = 0; round <= runs; round++) {
    const rows = await measureEach(sites, (site) => measure(site, round));
    say(`  ${rows[0]?.title}: ${round === 0 ? 'warm-up' : `round ${round} of ${runs}`}`);
    rounds.push(rows);
  }
  return rounds.slice(1);
}

/** Returns rows with a column for each system. */
async function measureEach(sites: readonly Site[], measure: (site: Site) => Promise<Figure[]>): Promise<Measurement[]> {
  const rows = new Map<string, Measurement>();
  for (const site of sites) {
    for (const { title, unit, value } of await measure(site))
      rows.set(title, { title, unit, values: { ...rows.get(title)?.values, [site.name]: value } });
    await untilIdle({ processes: [site.server] });
  }
  return [...rows.values()];
}
