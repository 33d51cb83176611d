/** Checks the Helm chart, and runs a cluster from what it renders. `HELM_FULL_SIZE=1` runs the chart's default eight pods. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import kafkajs from 'kafkajs';
import { parse, parseAllDocuments } from 'yaml';
import { root } from '../../scripts/tools.ts';
import { find, podsOf, startPods } from './testing/pods.ts';

const chart = join(root, 'deploy/helm/fleetmq');
// The chart's ports are fixed, so each run has its own addresses. Only Linux has all of 127.0.0.0/8.
const network = `127.${1 + ((process.pid >> 8) % 250)}.${process.pid % 256}.`;

const helm = (...args) => execFileSync('helm', args, { encoding: 'utf8', stdio: 'pipe' });

function render(...values) {
  const flags = ['--namespace=orders', '--kube-version=1.28.0', ...values.map((value) => `--set=${value}`)];
  return parseAllDocuments(helm('template', 'mq', chart, ...flags)).map((document) => document.toJS());
}

const configOf = (manifests, role) => parse(find(manifests, 'ConfigMap', `mq-fleetmq-${role}`).data[`${role}.yaml`]);

/** The keys of Secrets that a container can read, as `SECRET/KEY`, or `SECRET/*` for all of them. */
function secretsOf(pod, container) {
  return container.volumeMounts.flatMap(({ name }) => {
    const { secret } = pod.volumes.find((volume) => volume.name === name);
    return secret ? (secret.items ?? [{ key: '*' }]).map(({ key }) => `${secret.secretName}/${key}`) : [];
  });
}

describe('the Helm chart', { skip: spawnSync('helm', ['version']).status !== 0 && 'helm is not installed' }, () => {
  test('passes helm lint, and refuses unknown values', () => {
    helm('lint', '--strict', '--kube-version=1.28.0', chart);
    assert.throws(() => render('broker.replica=5'), /replica/);
    assert.throws(() => render('security.mode=none'), /secured/);
  });

  test("is secured by default, lists every controller, and keeps the CA's key from the services", () => {
    const manifests = render();
    const pods = podsOf(manifests, network);
    const controllers = pods.filter(({ container }) => container.name === 'controller');
    assert.deepEqual([pods.length, controllers.length], [8, 3]);
    assert.deepEqual(
      configOf(manifests, 'controller').quorum.peers,
      controllers.map(({ ordinal, host }) => `${ordinal}@${host}:7621`),
    );
    for (const pod of pods) {
      const role = pod.container.name;
      assert.equal(configOf(manifests, role).security.mode, 'secured');
      const password = role === 'controller' ? ['mq-fleetmq/admin.password'] : [];
      assert.deepEqual(secretsOf(pod, pod.container), ['mq-fleetmq/ca.crt', ...password]);
      const { selector } = find(manifests, 'PodDisruptionBudget', `mq-fleetmq-${role}`).spec;
      assert.deepEqual(selector.matchLabels, find(manifests, 'Service', `mq-fleetmq-${role}`).spec.selector);
    }
  });

  test('generates no Secret in open mode or with existing ones', () => {
    const existing = ['controller', 'broker', 'gateway'].map((role) => `${role}.tlsSecret=${role}-tls`);
    for (const [values, expected] of [
      [['security.mode=open'], []],
      [
        ['security.existingSecret=login', ...existing],
        ['broker-tls/*', 'controller-tls/*', 'gateway-tls/*', 'login/admin.password'],
      ],
    ]) {
      const manifests = render(...values);
      const pods = podsOf(manifests, network);
      assert.ok(!manifests.some(({ kind }) => kind === 'Secret') && pods.every((pod) => !pod.initContainers.length));
      assert.deepEqual([...new Set(pods.flatMap((pod) => secretsOf(pod, pod.container)))].sort(), expected);
    }
  });

  test('mounts extra volumes, and runs as another user', () => {
    const volume = 'gateway.extraVolumes[0].name=public,gateway.extraVolumes[0].secret.secretName=letsencrypt';
    const mount = 'gateway.extraVolumeMounts[0].name=public,gateway.extraVolumeMounts[0].mountPath=/public';
    const manifests = render(volume, mount, 'podSecurityContext.runAsUser=2000,podSecurityContext.fsGroup=null');
    const pods = podsOf(manifests, network).filter((pod) => secretsOf(pod, pod.container).includes('letsencrypt/*'));
    assert.deepEqual(
      pods.map(({ container }) => container.name),
      ['gateway', 'gateway'],
    );
    const { securityContext } = find(manifests, 'StatefulSet', 'mq-fleetmq-broker').spec.template.spec;
    assert.deepEqual(
      [securityContext.runAsUser, securityContext.fsGroup, securityContext.runAsNonRoot],
      [2000, undefined, true],
    );
  });

  test("advertises the gateways' Service to Kafka clients, and an external address on a second port", () => {
    const kafkaOf = (...values) => {
      const manifests = render('gateway.service.port=443', ...values);
      const { kafka, listen } = configOf(manifests, 'gateway');
      const { ports } = podsOf(manifests, network)[0].container;
      const targetOf = ({ targetPort }) => ports.find(({ name }) => name === targetPort).containerPort;
      const service = find(manifests, 'Service', 'mq-fleetmq-gateway').spec.ports;
      return [kafka, listen.kafka?.port, service.map((each) => `${each.port}:${targetOf(each)}`)];
    };
    const client = { host: 'mq-fleetmq-gateway.orders.svc.cluster.local', port: 443 };
    const external = 'gateway.kafka.external.host=mq.example.com';
    assert.deepEqual(kafkaOf(), [{ advertise: { client } }, undefined, ['443:7600']]);
    // This is what `--reuse-values` supplies after a chart without these values.
    assert.deepEqual(kafkaOf('gateway.kafka=null'), kafkaOf());
    assert.deepEqual(kafkaOf(external), [
      { advertise: { client, kafka: { host: 'mq.example.com', port: 9092 } } },
      7602,
      ['443:7600', '9092:7602'],
    ]);
    assert.deepEqual(kafkaOf(external, 'gateway.kafka.enabled=false'), [{ enabled: false }, undefined, ['443:7600']]);
  });

  test("gives the backup's settings and credentials to the brokers alone", () => {
    const backupOf = (...values) => {
      const manifests = render(...values);
      const workloads = manifests.filter(({ spec }) => spec?.template);
      const roles = workloads.map(({ spec: { template } }) => {
        const [{ name, envFrom }] = template.spec.containers;
        return [name, [configOf(manifests, name).backup, envFrom, template.spec.serviceAccountName].filter(Boolean)];
      });
      const accounts = manifests.filter(({ kind }) => kind === 'ServiceAccount');
      return {
        ...Object.fromEntries(roles),
        accounts: accounts.map(({ metadata }) => [metadata.name, metadata.annotations]),
      };
    };
    const off = { controller: [], broker: [], gateway: [], accounts: [] };
    assert.deepEqual(backupOf(), off);
    // This is what `--reuse-values` supplies after a chart without these values.
    assert.deepEqual(backupOf('backup=null'), off);
    const url = 's3://bucket/mq';
    const store = `backup.url=${url},backup.retention=30d,backup.s3.endpoint=http://store:9000,backup.s3.region=eu-west-1`;
    assert.deepEqual(backupOf(store, 'backup.existingSecret=keys', 'broker.config.backup.interval-ms=5s'), {
      ...off,
      broker: [
        { url, 'retention-ms': '30d', 'interval-ms': '5s', s3: { endpoint: 'http://store:9000', region: 'eu-west-1' } },
        [{ secretRef: { name: 'keys' } }],
      ],
    });
    assert.deepEqual(backupOf(`backup.url=${url}`, 'backup.serviceAccountAnnotations.role=backup'), {
      ...off,
      broker: [{ url }, 'mq-fleetmq-broker'],
      accounts: [['mq-fleetmq-broker', { role: 'backup' }]],
    });
    assert.throws(() => render('backup.url=bucket'), /url/);
    assert.throws(() => render('backup.s3.bucket=b'), /bucket/);
  });

  test('updates pods in order, and a pod that awaits its quorum does not block the creation of the others', (t) => {
    const manifests = render();
    const brokersOf = (rendered) => find(rendered, 'StatefulSet', 'mq-fleetmq-broker').spec;
    assert.equal(brokersOf(manifests).podManagementPolicy, 'OrderedReady');
    assert.deepEqual(brokersOf(render('broker.replicas=5')).template, brokersOf(manifests).template);

    const bin = mkdtempSync(join(tmpdir(), 'fleetmq-probe-'));
    t.after(() => rmSync(bin, { recursive: true }));
    writeFileSync(join(bin, 'replicas'), find(manifests, 'ConfigMap', 'mq-fleetmq-controller').data.replicas);
    writeFileSync(join(bin, 'healthcheck.sh'), '#!/bin/sh\n[ "$1" = 7629 ] && $READY', { mode: 0o755 });
    writeFileSync(join(bin, 'getent'), '#!/bin/sh\necho "$HOSTS" | grep -qxF "$2"', { mode: 0o755 });
    const pods = podsOf(manifests, network).filter(({ container }) => container.name === 'controller');
    for (const [id, isReady, existing, expected] of [
      [1, false, [1], true],
      [1, false, [1, 2], true],
      [1, false, [1, 2, 3], false],
      [3, false, [2, 3], false],
      [1, false, [], false],
      [2, true, [1, 2, 3], true],
    ]) {
      const { name, container } = pods[id - 1];
      const [shell, flag, script] = container.readinessProbe.exec.command;
      const HOSTS = existing.map((each) => `${pods[each - 1].host}.`).join('\n');
      const env = { PATH: `${bin}:${process.env.PATH}`, POD_NAME: name, FLEETMQ_NODE_ID: id, READY: isReady, HOSTS };
      const { status } = spawnSync(shell, [flag, script.replace(/\/app\/deploy|\/etc\/fleetmq/g, bin)], { env });
      assert.equal(status, expected ? 0 : 1, JSON.stringify({ id, isReady, existing }));
    }
  });

  test('renders a cluster that starts, passes its probes and stores records', {
    skip: process.platform !== 'linux',
  }, async () => {
    await using stack = new AsyncDisposableStack();
    const directory = mkdtempSync(join(tmpdir(), 'fleetmq-helm-'));
    stack.defer(() => rmSync(directory, { recursive: true }));
    const size = process.env.HELM_FULL_SIZE ? [] : ['controller.replicas=1,broker.replicas=1,gateway.replicas=1'];
    const external = `gateway.kafka.external.host=${network}1,gateway.kafka.external.port=7602`;
    const manifests = render(...size, external, 'gateway.hosts={mq.example.com}', 'controller.config.limits.topics=1');
    const pods = podsOf(manifests, network);
    await startPods(manifests, pods, directory, stack);

    for (const { address, container } of pods) {
      const probes = [container.startupProbe, container.livenessProbe, container.readinessProbe];
      // The script that some pods run instead requests /readyz too.
      for (const { httpGet = { path: '/readyz', port: 'ops' } } of probes) {
        const { containerPort } = container.ports.find(({ name }) => name === httpGet.port);
        const url = `http://${address}:${containerPort}${httpGet.path}`;
        await waitFor(`${url} succeeds`, async () => (await fetch(url)).ok);
      }
    }
    const secret = (key) => atob(find(manifests, 'Secret', 'mq-fleetmq').data[key]);
    const access = { url: `https://${network}1:7600`, tls: { ca: secret('ca.crt'), servername: 'mq.example.com' } };
    await using client = await connect({ ...access, auth: { username: 'admin', password: secret('admin.password') } });
    await assert.rejects(connect(access), { code: 'UNAUTHENTICATED' });
    const replicationFactor = pods.filter(({ container }) => container.name === 'broker').length;
    await client.admin.createTopic('orders', { partitions: 1, replicationFactor });
    await assert.rejects(client.admin.createTopic('another'), { code: 'LIMIT_EXCEEDED' });
    await client.producer().send('orders', 'one coffee');
    const sasl = { mechanism: 'plain', username: 'admin', password: secret('admin.password') };
    const logLevel = kafkajs.logLevel.NOTHING;
    const kafka = new kafkajs.Kafka({
      brokers: [`${network}1:7602`],
      ssl: { ca: access.tls.ca },
      sasl,
      logLevel,
    }).producer();
    stack.defer(() => kafka.disconnect());
    await kafka.connect();
    await kafka.send({ topic: 'orders', messages: [{ value: 'two teas' }] });
    const consumer = client.consumer({ topic: 'orders', from: 'earliest', until: 'end', value: codec.string });
    assert.deepEqual(await Array.fromAsync(consumer, ({ value }) => value), ['one coffee', 'two teas']);
  });
});
