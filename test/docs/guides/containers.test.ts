/** Renders the chart with the values of the containers guide. The page's commands need Docker or Kubernetes. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { find } from '../../deploy/testing/pods.ts';
import { Guide } from '../testing/guide.ts';
import { root } from '../testing/markdown.ts';

const needsHelm = { skip: spawnSync('helm', ['version']).status !== 0 && 'helm is not installed' };

test("the containers guide's values reach the pods, and their services accept them", needsHelm, async () => {
  await using guide = new Guide('docs/operating/containers.md');
  const save = (name, text) => writeFileSync(join(guide.directory, name), text);
  save('size.yaml', guide.take('replicas'));
  save('backup.yaml', guide.take('backup'));
  guide.end();
  const rendered = await guide.run(
    `helm template fleetmq "${root}/deploy/helm/fleetmq" --kube-version=1.28.0 -f size.yaml -f backup.yaml`,
  );
  const manifests = parseAllDocuments(rendered).map((document) => document.toJS());

  const { replicas, template, volumeClaimTemplates } = find(manifests, 'StatefulSet', 'fleetmq-broker').spec;
  const [{ metadata, spec: claim }] = volumeClaimTemplates;
  assert.deepEqual(
    [replicas, metadata.name, claim.storageClassName, claim.resources.requests.storage],
    [5, 'data', 'fast', '500Gi'],
  );
  assert.deepEqual(template.spec.containers[0].envFrom, [{ secretRef: { name: 'fleetmq-backup' } }]);
  assert.equal(find(manifests, 'Service', 'fleetmq-gateway').spec.type, 'LoadBalancer');
  assert.match(
    JSON.stringify(find(manifests, 'Deployment', 'fleetmq-gateway').spec.template.spec.initContainers),
    /mq\.example\.com/,
  );

  function settingsOf(role: string, flags = '') {
    save('node.yaml', find(manifests, 'ConfigMap', `fleetmq-${role}-current`).data['latest.yaml']);
    return guide.run(
      `fleetmq server --role ${role} --config node.yaml --controllers controller:7621 --print-config ${flags}`,
    );
  }
  assert.match(await settingsOf('gateway'), /^cors\.origins = .*https:\/\/app\.example\.com/m);
  const broker = await settingsOf('broker', '--node.id 1 --advertise.client.host pod --advertise.internal.host pod');
  assert.match(broker, /^backup\.url = .*s3:\/\/my-bucket\/fleetmq/m);
  assert.match(broker, new RegExp(`^backup\\.retention-ms = ${30 * 86_400_000} `, 'm'));
  assert.match(broker, /^backup\.s3\.region = "eu-west-1"/m);
});
