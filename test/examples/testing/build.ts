/** Builds the examples with the commands in their guide. */
import { join } from 'node:path';
import { run } from '../../../scripts/programs.ts';
import { smallJvm } from '../../conformance/java/java.ts';
import { root } from '../../docs/testing/markdown.ts';
import { buf } from '../../foreign/toolchains.ts';
import { languages } from './programs.ts';

const env = { GOFLAGS: '-buildvcs=false', MAVEN_OPTS: smallJvm.join(' ') };
const within = (directory: string) => ({ cwd: join(root, 'examples', directory), env });

export async function buildExamples(): Promise<void> {
  if (!languages.Go.skip) {
    await run(buf, ['generate'], within('go'));
    await run('go', ['build'], within('go'));
    await run('go', ['build', '-o', 'emails', './worker'], within('go'));
  }
  if (!languages.Java.skip) await run('mvn', ['-q', '-B', 'compile', 'dependency:copy-dependencies'], within('java'));
}
