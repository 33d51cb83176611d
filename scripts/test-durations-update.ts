/** `npm run test:durations` copies the durations of the pre-release files from this checkout's runs into the committed list. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { committedPath, durationsPath, readCommittedSeconds, updateSeconds } from './test-durations.ts';
import { findTestFiles, isFullOnly, tierOf } from './test-selection.ts';
import { print, refuse, root } from './tools.ts';

const measuredPath = join(root, durationsPath);
if (!existsSync(measuredPath)) refuse('test:durations', `${durationsPath} is missing: run \`.ci/run\` first`);
const measured = JSON.parse(readFileSync(measuredPath, 'utf8'));
const files = findTestFiles().filter((file) => tierOf(file) === 'pre-release' && !isFullOnly(file));
const seconds = updateSeconds(files, readCommittedSeconds(), measured);
writeFileSync(join(root, committedPath), `${JSON.stringify(seconds, null, 2)}\n`);
print(
  `${committedPath}: ${files.filter((file) => file in measured).length} of ${files.length} files were measured`,
  ...files.filter((file) => !(file in seconds)).map((file) => `no duration yet: ${file}`),
);
