/** What `.ci/package` puts into a release. Docker is a stub, and the archives are those that the other tests install. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { registryFields } from '../../scripts/package-manifest.ts';
import { version } from '../../scripts/version.ts';
import { builtArchives, Project } from './testing/user.ts';

const project = new Project();
const needsHelm = { skip: spawnSync('helm', ['version']).status !== 0 && 'helm is not installed' };

test('a release has both archives, and a chart that names the image that it saves', needsHelm, async () => {
  await project.run('mkdir deploy stubs && cp -R "$CLONE"/{.ci,package.json} . && cp -R "$CLONE/deploy/helm" deploy');
  project.write('stubs/npm', `#!/bin/sh\nmkdir dist && cp -R "${builtArchives}" "$4"`);
  project.write('stubs/docker', '#!/bin/sh\necho "$@"');
  await project.run('chmod +x stubs/*');
  await project.run(`PATH="$PWD/stubs:$PATH" IMAGE_REPOSITORY=registry.example.com:5000/mq .ci/package v${version}`);

  const verified = await project.run('cd dist/release && sha256sum --check SHA256SUMS');
  for (const name of ['fleetmq', 'fleetmq-client'])
    assert.ok(verified.includes(`${name}-${version}.tgz: OK`), verified);
  assert.equal(await project.run(`cmp {dist/release,"${builtArchives}"}/fleetmq-${version}.tgz`), '');
  const image = `registry.example.com:5000/mq:${version}`;
  const rendered = await project.run(
    `helm template --kube-version 1.28.0 dist/release/fleetmq-chart-${version}.tar.gz`,
  );
  assert.deepEqual(new Set(rendered.match(/(?<=image: ").*(?=")/g)), new Set([image]));
  assert.ok((await project.run(`gunzip <dist/release/fleetmq-image-${version}.tar.gz`)).includes(image));
});

test('every archive has what the registry needs', async () => {
  for (const name of readdirSync(builtArchives)) {
    await project.run(`rm -rf package && tar -xzf "${builtArchives}/${name}" package/{package.json,README.md,LICENSE}`);
    const manifest = JSON.parse(await project.run('cat package/package.json'));
    assert.deepEqual([manifest.private, manifest.scripts], [undefined, undefined], name);
    assert.deepEqual(manifest.publishConfig, { access: 'public' }, name);
    assert.deepEqual(manifest.engines, { node: '>=26.8' }, name);
    for (const field of ['description', 'keywords', 'license'])
      assert.ok(manifest[field].length > 0, `${name}: ${field}`);
  }
});

for (const name of ['fleetmq', 'fleetmq-client']) {
  test(`a dry run of publishing ${name} succeeds without corrections`, async () => {
    const archive = `"${builtArchives}/${name}-${version}.tgz"`;
    const { code, stderr } = await project.attempt(`npm publish --dry-run --offline --loglevel=warn ${archive}`);
    assert.equal(code, 0, stderr);
    assert.doesNotMatch(stderr, /corrected/);
  });
}

test("the repository's address comes from the environment", (t) => {
  t.mock.property(process, 'env', { GITHUB_SERVER_URL: 'https://git.example.com', GITHUB_REPOSITORY: 'ann/mq' });
  assert.equal(registryFields().repository.url, 'git+https://git.example.com/ann/mq.git');
  delete process.env.GITHUB_REPOSITORY;
  assert.equal(registryFields().repository, undefined);
});
