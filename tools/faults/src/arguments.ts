/** Parses the command-line arguments of this package's programs. */
import { type ParseArgsConfig, parseArgs } from 'node:util';

/** Wraps Node's `parseArgs`. Prints the usage line and exits on `--help` (code 0) or an unknown flag (code 2). */
export function readArguments<const Config extends ParseArgsConfig>(
  program: string,
  config: Config,
): ReturnType<typeof parseArgs<Config>> {
  const flags = Object.entries(config.options ?? {}).map(
    ([name, { type }]) => `--${name}${type === 'string' ? ' X' : ''}`,
  );
  const usage = `npm run ${program} -- [${flags.join('] [')}]`;
  if (process.argv.includes('--help')) {
    process.stdout.write(`${usage}\n`);
    process.exit(0);
  }
  try {
    return parseArgs(config);
  } catch (error) {
    process.stderr.write(`${program}: ${error instanceof Error ? error.message : String(error)}\n${usage}\n`);
    process.exit(2);
  }
}
