/** The tests in test/install run the install guide's commands, which they find by heading. This notices a block that they lack. */
import { test } from 'node:test';
import { Guide } from '../testing/guide.ts';

test('every block of the install guide has a test in test/install', async () => {
  await using guide = new Guide('docs/install.md');
  guide.take('fleetmq-client-*.tgz'); // readme.test.ts
  guide.take('npm install ./vendor/*.tgz'); // vendored.test.ts
  guide.take('fleetmq-nestjs-*.tgz'); // nestjs.test.ts
  guide.take('fleetmq-testkit-*.tgz'); // archives.test.ts
  guide.take('npm install --global'); // global.test.ts
  guide.end();
});
