/** Fetches Kafka's jars from Maven Central, and runs Java programs with them. It needs JDK 25 and Maven 3.10. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { copyJarsArguments } from '../../../scripts/programs.ts';
import type { SuiteContext } from '../suite.ts';
import { cached, type RunOptions, run, tryRun } from '../tools.ts';

const here = import.meta.dirname;

/** These JVMs live too briefly to gain from the optimizing compiler or a parallel collector. */
export const smallJvm = ['-Xmx384m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
const jvmFlags = [...smallJvm, `-Dlog4j2.configurationFile=${join(here, 'log4j2.properties')}`];

type Pom = 'clients' | 'clients-3' | 'connect' | 'debezium' | 'flink';

/** Returns the `skip` option of a test that needs Java. */
export function javaSkip(): string | false {
  const isMissing = ['javac', 'mvn'].some((program) => spawnSync(program, ['--version']).status !== 0);
  return isMissing && 'a JDK or Maven is not installed';
}

/** Returns the class path with the dependencies of `NAME.pom.xml`. */
export async function classPathOf(name: Pom): Promise<string> {
  const pom = join(here, `${name}.pom.xml`);
  const digest = createHash('sha256').update(readFileSync(pom)).digest('hex').slice(0, 8);
  const jars = await cached(`java-${name}-${digest}`, (directory) =>
    run('mvn', copyJarsArguments(pom, directory), { env: { MAVEN_OPTS: smallJvm.join(' ') } }),
  );
  return join(jars, '*');
}

/** Compiles a program of this directory into `directory`, and runs it. */
export async function runJava(
  directory: string,
  program: string,
  args: string[],
  pom: Pom = 'clients',
  options: RunOptions = {},
) {
  const jars = await classPathOf(pom);
  const compiler = [...smallJvm.map((flag) => `-J${flag}`), '-proc:none', '-sourcepath', here, '-d', directory];
  await run('javac', [...compiler, '-cp', jars, join(here, `${program}.java`)]);
  const classPath = `${directory}:${jars}`;
  return await tryRun('java', [...jvmFlags, '-cp', classPath, program, ...args], options);
}

/** Runs a program of this directory, and counts the checks that it prints. */
export async function runChecks(
  { directory, check }: SuiteContext,
  program: string,
  args: string[],
  pom: Pom = 'clients',
): Promise<void> {
  const { stdout, stderr, failure } = await runJava(directory, program, args, pom);
  writeFileSync(join(directory, 'java.log'), stderr);
  for (const [, result, name, reason] of stdout.matchAll(/^(passed|failed)\t([^\t\n]+)\t?(.*)$/gm)) {
    await check(name, () => assert.ok(result === 'passed', reason));
  }
  if (failure !== undefined) throw new Error(`${failure}\n${stderr.slice(-4_000)}`);
}

/** Runs a main class of Kafka Connect with these properties, until the result is disposed of, which kills it. */
export async function startConnect(directory: string, mainClass: string, properties: string, pom: Pom = 'connect') {
  const file = join(directory, 'worker.properties');
  writeFileSync(file, properties);
  const args = [...jvmFlags, '-cp', await classPathOf(pom), `org.apache.kafka.connect.${mainClass}`, file];
  // Aborting `tryRun` would send SIGTERM and return at once, while the worker keeps working through its shutdown.
  const log = openSync(join(directory, 'java.log'), 'a');
  const worker = spawn('java', args, { stdio: ['ignore', 'ignore', log] });
  closeSync(log);
  const exited = once(worker, 'exit');
  return {
    async [Symbol.asyncDispose]() {
      worker.kill('SIGKILL');
      await exited;
    },
  };
}

/** A JVM on a busy machine takes its time. */
export const jvmWait = { timeoutMs: 120_000, intervalMs: 500, retryErrors: true };
