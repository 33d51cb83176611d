/**
 * Installs the peers on first use: servers from Debian packages (needs apt-get and root), a newer nats-server and
 * Centrifugo from their Go modules (needs Go), Kafka's jars from Maven Central (needs a JDK), and Socket.IO and clients
 * from npm lock files. Everything but the Debian packages goes to a cache directory outside the repository, and none
 * of it is a dependency of the product or this workspace. If an installation is not possible, NotAvailable
 * gives the reason.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { copyJarsArguments, installOnce, type RunOptions, tryRun, userCache } from '../../scripts/programs.ts';
import { say } from '../say.ts';
import { NotAvailable } from '../targets/target.ts';

const here = import.meta.dirname;
const cache = join(userCache, 'fleetmq-bench');
const minutes = 60_000;

const natsVersion = '2.15.4';
const centrifugoVersion = '6.9.1';

/** Returns the program's stdout and stderr. Throws NotAvailable if it is missing or fails. */
export async function ask(program: string, parameters: readonly string[], options: RunOptions = {}): Promise<string> {
  const { stdout, stderr, failure } = await tryRun(program, parameters, { timeoutMs: minutes, ...options });
  if (failure === undefined) return `${stdout}${stderr}`;
  const cause = stderr.split('\n').find((line) => /error|not found/i.test(line));
  throw new NotAvailable(cause === undefined ? failure : `${failure}: ${cause.slice(0, 200)}`);
}

/** Returns a directory with the node_modules of `bench/peers/NAME`, with native addons built for this Node. */
export function npmModules(name: 'clients' | 'confluent' | 'push'): Promise<string> {
  const own = join(here, name);
  const install = async (folder: string): Promise<void> => {
    for (const file of ['package.json', 'package-lock.json']) copyFileSync(join(own, file), join(folder, file));
    await provide('npm', ['ci', '--no-audit', '--no-fund'], folder, name === 'confluent' ? await buildSettings() : {});
    // A module that was built can still fail to load, for example because a library is missing.
    for (const module of Object.keys(dependenciesOf(own))) {
      await ask(process.execPath, ['--input-type=module', '-e', `await import(${JSON.stringify(module)})`], {
        cwd: folder,
      });
    }
  };
  return installOnce(
    join(cache, name),
    install,
    readFileSync(join(own, 'package-lock.json'), 'utf8') + process.version,
  );
}

function dependenciesOf(folder: string): Readonly<Record<string, string>> {
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    readonly dependencies: Readonly<Record<string, string>>;
  };
  return manifest.dependencies;
}

/** Builds librdkafka for this Node, against system libraries instead of downloaded ones. */
async function buildSettings(): Promise<Readonly<Record<string, string>>> {
  const PATH = `${dirname(process.execPath)}${delimiter}${process.env['PATH'] ?? ''}`;
  return { PATH, CKJS_LINKING: 'dynamic', npm_config_nodedir: await nodeHeaders() };
}

/** Returns a directory with this Node's include/node, from its installation or the npm package of the same build. */
async function nodeHeaders(): Promise<string> {
  const installed = join(dirname(process.execPath), '..');
  if (existsSync(join(installed, 'include', 'node', 'node_version.h'))) return installed;
  const name = `node-${process.platform}-${process.arch}`;
  const folder = join(cache, `headers-${process.version}`);
  const headers = join(folder, 'node_modules', name);
  if (existsSync(headers)) return headers;
  const parameters = ['install', '--no-audit', '--no-fund', '--no-save', '--prefix', folder];
  await provide('npm', [...parameters, `${name}@${process.version.slice(1)}`], folder, {});
  return headers;
}

/** What `redis-server --version` prints. */
export function aboutRedis(): Promise<string> {
  return askOrInstall('redis-server');
}

/**
 * Returns a nats-server and its `--version` output. It is built from the Go module, because Debian's is years older and
 * lacks atomic batches, which would understate NATS's speed. The fallback is the installed server, or Debian's.
 */
export async function natsServer(): Promise<{ program: string; about: string }> {
  const folder = join(cache, `nats-${natsVersion}`);
  const program = join(folder, 'nats-server');
  if (!existsSync(program)) {
    try {
      await provide('go', ['install', `github.com/nats-io/nats-server/v2@v${natsVersion}`], folder, { GOBIN: folder });
    } catch (error) {
      say(`nats-server ${natsVersion} is not available: ${(error as Error).message}`);
      return { program: 'nats-server', about: await askOrInstall('nats-server') };
    }
  }
  return { program, about: await ask(program, ['--version']) };
}

/** Centrifugo is built from its Go module. Such a build does not know its own version. */
export async function centrifugoServer(): Promise<{ program: string; version: string }> {
  const module = `github.com/centrifugal/centrifugo/v6@v${centrifugoVersion}`;
  const build = (folder: string): Promise<void> => provide('go', ['install', module], folder, { GOBIN: folder });
  const folder = await installOnce(join(cache, 'centrifugo'), build, centrifugoVersion);
  return { program: join(folder, 'centrifugo'), version: centrifugoVersion };
}

/** Returns a server's version output, installing the Debian package of the same name if necessary. */
async function askOrInstall(server: 'redis-server' | 'nats-server'): Promise<string> {
  try {
    return await ask(server, ['--version']);
  } catch (error) {
    const missing = (error as Error).message;
    if (process.getuid?.() !== 0) throw new NotAvailable(`${missing}, and no right to install it`);
    await install(server, missing);
  }
  return await ask(server, ['--version']);
}

/** Installs a package without starting its service, because the benchmark starts its own servers. */
async function install(name: string, why: string): Promise<void> {
  const environment = { DEBIAN_FRONTEND: 'noninteractive', RUNLEVEL: '1' };
  try {
    await provide('apt-get', ['update'], cache, environment);
    await provide('apt-get', ['install', '--yes', '--no-install-recommends', name], cache, environment);
  } catch (error) {
    throw new NotAvailable(`${why}; ${(error as Error).message}`);
  }
}

/** Returns the directory of Kafka's jars, for the version in pom.xml. */
export function kafkaJars(): Promise<string> {
  return jarsOf(join(here, 'kafka', 'pom.xml'), `kafka-${kafkaVersion()}`);
}

/** Returns the directory of MirrorMaker's jars, for the version that the conformance suites test. */
export function mirrorMakerJars(): Promise<string> {
  return jarsOf(join(here, '../../test/conformance/java/connect.pom.xml'), 'mirror-maker');
}

async function jarsOf(pom: string, name: string): Promise<string> {
  const java = await ask('java', ['-version']);
  const javaVersion = Number(/version "(\d+)/.exec(java)?.[1] ?? 0);
  if (javaVersion < 17) throw new NotAvailable(`Kafka needs Java 17, here is ${javaVersion}`);
  const install = (folder: string): Promise<void> => provide('mvn', copyJarsArguments(pom, folder), folder, {});
  return await installOnce(join(cache, name), install, readFileSync(pom, 'utf8'));
}

export function kafkaVersion(): string {
  const pom = readFileSync(join(here, 'kafka', 'pom.xml'), 'utf8');
  return /<artifactId>kafka_2.13<\/artifactId>\s*<version>([^<]+)</.exec(pom)?.[1] ?? 'unknown';
}

async function provide(
  program: string,
  parameters: readonly string[],
  cwd: string,
  environment: Readonly<Record<string, string>>,
): Promise<void> {
  say(`${basename(program)} ${parameters.join(' ')} ...`);
  mkdirSync(cwd, { recursive: true });
  await ask(program, parameters, { cwd, env: environment, timeoutMs: 20 * minutes });
}
