/** The directory that the image runs from, built without Docker. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { assertCommandWorks, Project } from './testing/user.ts';

const image = new Project();

before(() => image.run('node "$CLONE/scripts/package-image.ts" .'));

test('its command runs server, dev, produce and consume', () => assertCommandWorks(image, 'node fleetmq.mjs'));

test("a container's command may name a service's source file", async () => {
  for (const role of ['controller', 'broker', 'gateway'])
    assert.match(await image.run(`node services/${role}/src/main.ts --help`), /--log\.level/);
});
