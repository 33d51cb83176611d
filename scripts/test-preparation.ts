/** Downloads and builds what test files need. This happens once per run, and before the time limit of a file that needs it starts. */
import { join } from 'node:path';
import { type RunResult, tryRun } from './programs.ts';
import { root } from './tools.ts';

export interface Preparation {
  readonly name: string;
  readonly neededBy: RegExp;
  readonly program: string;
}

export const preparations: readonly Preparation[] = [
  {
    name: 'manual',
    neededBy: /^(services\/gateway\/src\/console|test\/(docs\/manual|health\/\w+))\./,
    program: 'scripts/build-manual.ts',
  },
  {
    name: 'bundled command',
    neededBy: /^test\/docs\/guides\/runbooks/,
    program: 'scripts/build-programs.ts',
  },
  {
    name: 'clients in other languages',
    neededBy:
      /^test\/(foreign\/|stubs\/(examples|languages)\.|docs\/guides\/other-languages\.|examples\/(backlog|languages|workers)\.)/,
    program: 'test/foreign/prepare.ts',
  },
  {
    name: 'httpx-sse',
    neededBy: /^test\/streams\/event-libraries\./,
    program: 'test/streams/testing/prepare.ts',
  },
  {
    name: 'Java client',
    neededBy: /^test\/tiering\/capacity\./,
    program: 'test/conformance/java/prepare.ts',
  },
  {
    name: 'npm archives',
    neededBy:
      /^test\/(install\/(archives|client|declarations|global|image|managers|nestjs(-versions)?|nextjs|outbox-recipes|readme|release|vendored)|shop\/(cluster|growth|memory|server))\./,
    program: 'test/install/testing/prepare.ts',
  },
  {
    name: 'installs of the shop',
    neededBy: /^test\/shop\/(cluster|growth|memory|server)\./,
    program: 'test/shop/prepare.ts',
  },
  {
    name: 'package managers',
    neededBy: /^test\/install\/managers\./,
    program: 'test/install/testing/prepare-tools.ts',
  },
  {
    name: 'NestJS projects',
    neededBy: /^test\/install\/nestjs/,
    program: 'test/install/testing/prepare-nest.ts',
  },
  {
    name: 'Next.js project',
    neededBy: /^test\/install\/nextjs\./,
    program: 'test/install/testing/prepare-next.ts',
  },
  {
    name: "libraries of the outbox's recipes",
    neededBy: /^test\/install\/outbox-recipes\./,
    program: 'test/install/testing/prepare-orms.ts',
  },
];

export function prepare({ program }: Preparation): Promise<RunResult> {
  return tryRun(process.execPath, [join(root, program)], { cwd: root, timeoutMs: 1_800_000 });
}
