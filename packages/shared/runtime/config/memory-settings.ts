/** The setting that states a process's memory limit. Every service has it, and `fleetmq server` needs it before the service starts. */
import { statSync } from 'node:fs';
import { z } from 'zod';
import { readFileSource } from './config-file.ts';
import { listSettings } from './config-schema.ts';
import { readEnvironmentSource, readFlagSource, settingSources } from './config-sources.ts';
import { expandHome } from './home-path.ts';
import { optionalSize } from './setting-types.ts';

const limitBytes = optionalSize({ min: '128 MiB' });

export const memorySettings = z
  .strictObject({
    'limit-bytes': limitBytes.describe(
      'The [memory limit](docs/operating/deployment.md#memory-limits) that the process sizes itself for. By default, ' +
        'the process finds it in its cgroups and its machine.',
    ),
  })
  .prefault({});

/** Returns the limit that a parsed configuration states. */
export function statedLimitOf(config: unknown): number | undefined {
  return (config as { memory?: z.output<typeof memorySettings> }).memory?.['limit-bytes'];
}

/** Finds this one setting without the service's schema. It ignores every problem, because the service reports them all. */
export function peekStatedLimit(argv: readonly string[], environment: NodeJS.ProcessEnv): number | undefined {
  const settings = listSettings(z.object({ memory: memorySettings }), 'FLEETMQ');
  try {
    const { file, flags } = settingSources(argv, environment);
    const found = [
      ...(file !== undefined && canReadTwice(file) ? readFileSource(file, settings).found : []),
      ...readEnvironmentSource(environment, settings, { prefix: 'FLEETMQ', ignored: [] }).found,
      ...readFlagSource(flags, settings).found,
    ];
    return limitBytes.parse(found.at(-1)?.value);
  } catch {
    return undefined;
  }
}

/** Reading a pipe or an inherited descriptor would leave nothing for the service. */
function canReadTwice(file: string): boolean {
  return !/^\/dev\/(stdin$|fd\/)/.test(file) && statSync(expandHome(file)).isFile();
}
