/** Runs the rounds of a case on a cluster of its own. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { settleDisk } from '../page-cache.ts';
import { withNodeOptions } from '../processes.ts';
import type { Row } from '../results.ts';
import { joinRounds, repeat } from '../rounds.ts';
import { say } from '../say.ts';
import type { Case } from '../suite.ts';
import type { Target } from '../targets/target.ts';
import type { Pass } from '../warm-up.ts';
import type { AppCase } from './app-case.ts';

export function onCluster<Cluster extends Target>(
  start: (folder: string) => Promise<Cluster>,
  { name, method, isWarm, prepare }: AppCase<NoInfer<Cluster>, Row>,
): Case {
  const measure: Case['measure'] = async ({ folder, runs, secondsMax, scale, serverNodeOptions }) => {
    const [data, others] = [join(folder, 'cluster'), join(folder, 'others')];
    await using stack = new AsyncDisposableStack();
    for (const directory of [data, others]) await mkdir(directory, { recursive: true });
    const target = stack.use(await withNodeOptions(serverNodeOptions, () => start(data)));
    say(`${name}: ${target.processes.map((server) => `${server.name} has PID ${server.pid}`).join(', ')}`);
    const jvmWarmUp: Pass[] = [];
    const versions: Record<string, string> = {};
    const prepared = await prepare({
      target,
      folder: others,
      scale,
      stack,
      onJvmWarmUp: (passes) => jvmWarmUp.push(...passes),
      onPeer: (peer, version) => Object.assign(versions, { [peer]: version }),
    });
    const loads: (readonly Row[])[][] = [];
    for (const measureRound of [prepared].flat()) {
      if (!isWarm) await measureRound(0);
      const measureSettled = async (round: number): Promise<readonly Row[]> => {
        await settleDisk(folder);
        const rows = await measureRound(round);
        say(`${name}: round ${round + 1} of "${rows[0]?.title}"`);
        return rows;
      };
      loads.push(await repeat(measureSettled, { runs, secondsMax }));
    }
    return { versions, jvmWarmUp, rounds: joinRounds(loads) };
  };
  return { name, method, measure };
}
