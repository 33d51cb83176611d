/** Starts all systems side by side, and measures each of them once in every round, in alternating order. */
import { npmModules } from '../peers/provision.ts';
import type { Measurement, Rounds } from '../results.ts';
import { joinRounds, measureInTurn, type RoundLimits, repeat } from '../rounds.ts';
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
export interface Figure extends Pick<Measurement, 'title' | 'unit' | 'isSecondary'> {
  readonly value: number;
}

/** The rows of each round. */
export type Series = (readonly Measurement[])[];

type Measure = (sites: readonly Site[], options: SuiteOptions) => Promise<Series[]>;

/** Runs `measure` with fresh servers, and joins the series that it returns. */
export function compareSystems(options: SuiteOptions, measure: Measure): Promise<Rounds> {
  return compare(options, measure, true);
}

/** Like `compareSystems`, without the references: FleetMQ over HTTP/1.1, and the bare server. */
export function comparePushServers(options: SuiteOptions, measure: Measure): Promise<Rounds> {
  return compare(options, measure, false);
}

async function compare(options: SuiteOptions, measure: Measure, hasReferences: boolean): Promise<Rounds> {
  await using stack = new AsyncDisposableStack();
  const sites = await startSites(stack, options, hasReferences);
  const rounds = joinRounds(await measure(sites, options));
  const versions = sites.flatMap(({ name, server }) => (server.version === undefined ? [] : [[name, server.version]]));
  return { rounds, versions: Object.fromEntries(versions) };
}

async function startSites(stack: AsyncDisposableStack, options: SuiteOptions, hasReferences: boolean): Promise<Site[]> {
  const modules = await npmModules('push');
  const http2 = stack.use(await startSecuredServer(options, 'http2'));
  const context = { stack, folder: options.folder, modules, tls: http2.tls };
  const siteOf = (name: string, server: PushServer, { ca } = http2.tls): Site => stack.use(new Site(name, server, ca));
  const sites = [siteOf('FleetMQ', await serveWithFleetMq(stack, http2, 'fleetmq-http2'))];
  if (hasReferences) {
    const http1 = stack.use(await startSecuredServer(options, 'http1'));
    sites.push(siteOf('FleetMQ, HTTP/1.1', await serveWithFleetMq(stack, http1, 'fleetmq-http1'), http1.tls));
  }
  sites.push(siteOf('Centrifugo', await startCentrifugo(context)));
  sites.push(siteOf('Socket.IO', await startSocketIo(context)));
  if (hasReferences) sites.push(siteOf('Bare server', await startBareServer(context)));
  return sites;
}

/** Round 0 warms the servers up, and is not counted. */
export async function measureRounds(
  sites: readonly Site[],
  limits: RoundLimits,
  measure: (site: Site, round: number) => Promise<Figure[]>,
): Promise<Series> {
  const measureRound = async (round: number): Promise<Measurement[]> => {
    const columns = await measureInTurn(round, sites, async (site) => {
      const figures = await measure(site, round);
      await untilIdle({ processes: [site.server] });
      return figures.map((figure) => ({ ...figure, column: site.name }));
    });
    const rows = new Map<string, Measurement>();
    for (const { column, value, ...row } of columns.flat())
      rows.set(row.title, { ...row, values: { ...rows.get(row.title)?.values, [column]: value } });
    say(`  ${columns[0]?.[0]?.title}: ${round === 0 ? 'warm-up' : `round ${round}`}`);
    return [...rows.values()];
  };
  await measureRound(0);
  return await repeat((round) => measureRound(round + 1), limits);
}
