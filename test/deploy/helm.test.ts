/** Checks the Helm chart, and runs a cluster from what it renders. `HELM_FULL_SIZE=1` runs the chart's default eight pods. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import kafkajs from 'kafkajs';
import { parse, parseAllDocuments } from 'yaml';
import type { RunResult } from '../../scripts/programs.ts';
import { root } from '../../scripts/tools.ts';
import { fleetmq } from './testing/command.ts';
import { dnsOf, find, podOf, podsOf, runPod, startPods } from './testing/pods.ts';

const chart = join(root, 'deploy/helm/fleetmq');
// The chart's ports are fixed, so each run has its own addresses. Only Linux has all of 127.0.0.0/8.
const network = `127.${1 + ((process.pid >> 8) % 250)}.${process.pid % 256}.`;

const helm = (...args) => execFileSync('helm', args, { encoding: 'utf8', stdio: 'pipe' });

function render(...values) {
  const flags = ['--namespace=orders', '--kube-version=1.28.0', ...values.map((value) => `--set=${value}`)];
  return parseAllDocuments(helm('template', 'mq', chart, ...flags)).map((document) => document.toJS());
}

const podWithRole = (manifests, role) => podsOf(manifests, network).find(({ container }) => container.name === role);
const configOf = (manifests, role) => parse(podWithRole(manifests, role).annotations['fleetmq/config']);
const isWorkload = ({ kind }) => kind === 'StatefulSet' || kind === 'Deployment';
const checkOf = (manifests) => manifests.find(({ kind }) => kind === 'Job');

const scratch = mkdtempSync(join(tmpdir(), 'fleetmq-helm-pods-'));
after(() => rmSync(scratch, { recursive: true }));
const newRoot = (): string => mkdtempSync(join(scratch, 'pod-'));

/** Runs the check of an upgrade to `values`, before which Kubernetes has `installed`. Without `running` pods, it waits briefly. */
function runCheck(installed, values: string[], running = [], timeout = running.length > 0 ? '2min' : '200ms') {
  const pod = podOf('check', checkOf(render(...values)).spec.template);
  pod.container.args.push(`--timeout=${timeout}`);
  return runPod(installed, pod, newRoot(), dnsOf(running));
}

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
      find(manifests, 'ConfigMap', 'mq-fleetmq-controller-current').data.controllers.split(','),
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
      const workloads = manifests.filter(isWorkload);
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

    const bin = mkdtempSync(join(tmpdir(), 'fleetmq-probe-'));
    t.after(() => rmSync(bin, { recursive: true }));
    writeFileSync(join(bin, 'replicas'), find(manifests, 'ConfigMap', 'mq-fleetmq-controller-current').data.replicas);
    writeFileSync(join(bin, 'healthcheck.sh'), '#!/bin/sh\n[ "$*" = "7629 /readyz" ] && $READY', { mode: 0o755 });
    writeFileSync(join(bin, 'getent'), '#!/bin/sh\necho "$HOSTS" | grep -qxF "$2"', { mode: 0o755 });
    const pods = podsOf(render('controller.replicas=5'), network).filter(
      ({ container }) => container.name === 'controller',
    );
    for (const [id, isReady, existing, expected] of [
      [1, false, [1], true],
      [1, false, [1, 2], true],
      [1, false, [1, 2, 3], false],
      [3, false, [2, 3], false],
      [1, false, [], false],
      [2, true, [1, 2, 3], true],
      [5, false, [1, 2, 3, 4, 5], true],
    ]) {
      const { name, container } = pods[id - 1];
      const [shell, flag, script] = container.readinessProbe.exec.command;
      const HOSTS = existing.map((each) => `${pods[each - 1].host}.`).join('\n');
      const env = { PATH: `${bin}:${process.env.PATH}`, POD_NAME: name, FLEETMQ_NODE_ID: id, READY: isReady, HOSTS };
      const { status } = spawnSync(shell, [flag, script.replace(/\/app\/deploy|\/etc\/fleetmq/g, bin)], { env });
      assert.equal(status, expected ? 0 : 1, JSON.stringify({ id, isReady, existing }));
    }
  });

  test('restarts no pod when a number of replicas changes', () => {
    const templatesOf = (...values) =>
      render(...values)
        .filter(isWorkload)
        .map(({ spec }) => spec.template);
    const installed = templatesOf();
    for (const change of [
      'controller.replicas=1',
      'controller.replicas=5,controller.config.quorum.join=true',
      'broker.replicas=1',
      'broker.replicas=5,gateway.replicas=1',
    ]) {
      assert.deepEqual(templatesOf(change), installed, change);
    }
  });

  test('a restarted pod keeps its own settings unless they are invalid, and gets the current controllers', async () => {
    const restart = async (role: string, own: string, latest: string): Promise<string> => {
      const pod = podWithRole(render('security.mode=open', own), role);
      pod.container.args.push('--print-config');
      const { stdout, stderr, failure } = await runPod(render('security.mode=open', latest), pod, newRoot());
      assert.equal(failure, undefined, stderr);
      return stdout;
    };
    const [debug, typo] = ['broker.config.log.level=debug', 'broker.config.log.levl=warn'];
    const kept = await restart('broker', debug, `${typo},controller.replicas=1`);
    assert.match(kept, /^log\.level = "debug"/m);
    assert.match(kept, /^controllers = "mq-fleetmq-controller-1\.[^,]+"/m);
    assert.match(await restart('broker', typo, debug), /^log\.level = "debug"/m);
    const listed = await restart('gateway', 'gateway.config.controllers=other:7621', debug);
    assert.match(listed, /^controllers = "other:7621"/m);
    assert.match(await restart('controller', debug, 'controller.config.quorum.join=true'), /^quorum\.join = true/m);
  });

  test('a pod that gets invalid settings ahead of its turn starts with the previous ones, and the highest ID stops', async () => {
    const manifests = render('security.mode=open,broker.config.log.levl=warn');
    const installed = podWithRole(render('security.mode=open,broker.config.log.level=debug'), 'broker');
    // The chart adds this key with `lookup`, which needs Kubernetes.
    const { data } = find(manifests, 'ConfigMap', 'mq-fleetmq-broker-current');
    data['previous.yaml'] = installed.annotations['fleetmq/config'];
    const start = (id: number): Promise<RunResult> => {
      const pod = podsOf(structuredClone(manifests), network).find(({ name }) => name === `mq-fleetmq-broker-${id}`);
      pod.container.args.push('--print-config');
      return runPod(manifests, pod, newRoot());
    };
    assert.match((await start(2)).stdout, /^log\.level = "debug"/m);
    assert.match((await start(3)).failure, /ended with 2/);
  });

  test('lets gateways reach brokers and controllers that are not ready', () => {
    const manifests = render();
    for (const role of ['controller', 'broker']) {
      assert.equal(find(manifests, 'Service', `mq-fleetmq-${role}`).spec.publishNotReadyAddresses, true);
    }
  });

  test('checks only upgrades, in a Job that no Service selects, and that can be turned off', () => {
    const manifests = render();
    const { metadata, spec } = checkOf(manifests);
    assert.equal(metadata.annotations['helm.sh/hook'], 'pre-upgrade');
    assert.equal(spec.template.metadata.labels['app.kubernetes.io/component'], 'upgrade-check');
    const pod = podOf('check', spec.template);
    assert.deepEqual(secretsOf(pod, pod.container), []);
    assert.equal(checkOf(render('upgradeCheck.enabled=false')), undefined);
    // This is what `--reuse-values` supplies after a chart without these values.
    assert.deepEqual(checkOf(render('upgradeCheck=null')), checkOf(manifests));
    // `kubectl apply` cannot change the template of a Job.
    assert.notEqual(checkOf(render('broker.replicas=4')).metadata.name, metadata.name);
  });

  test('the check refuses the settings of any role that cannot start, even without a cluster', async () => {
    const misspelled = await runCheck(
      [],
      ['broker.config.limits.pending-byte=1GiB', 'env[0].name=FLEETMQ_LOG_LEVL,env[0].value=warn'],
    );
    assert.match(misspelled.failure, /ended with 1/);
    assert.match(misspelled.stderr, /fleetmq broker: .*unknown key limits\.pending-byte .*limits\.pending-bytes/);
    assert.match(misspelled.stderr, /fleetmq gateway: .*unknown key FLEETMQ_LOG_LEVL/);

    const contradictory = await runCheck(
      [],
      [
        'controller.config.raft.heartbeat-ms=900ms',
        'backup.url=file:///data/backup',
        'gateway.config.security.oidc.issuer=https://login.example.com',
      ],
    );
    assert.match(contradictory.failure, /ended with 1/);
    assert.match(contradictory.stderr, /raft\.heartbeat-ms .*inside the data directory.*security\.oidc\.audience/s);

    const malformed = await runCheck(
      [],
      ['security.mode=open,controller.config.security.bootstrap.reset=true,gateway.config.cors.origins={example.com}'],
    );
    assert.match(malformed.stderr, /bootstrap\.reset needs.*invalid origin "example\.com".*add --no-hooks/s);
  });

  test("the check judges each role's settings under that role's memory limit, and not under its own", async () => {
    const limitsOf = (...values) => {
      const { metadata, spec } = checkOf(render(...values)).spec.template;
      const stated = ['controller', 'broker', 'gateway'].map(
        (role) => parse(metadata.annotations[`fleetmq/${role}`]).memory?.['limit-bytes'],
      );
      return [spec.containers[0].resources.limits.memory, ...stated];
    };
    const limit = (role, quantity) => `${role}.resources.limits.memory=${quantity}`;
    assert.deepEqual(limitsOf(), Array(4).fill(undefined));
    assert.deepEqual(limitsOf(limit('upgradeCheck', '300Mi')), ['300Mi', '4GiB', '4GiB', '4GiB']);
    assert.deepEqual(limitsOf(limit('controller', '256Mi'), limit('broker', '1.5Gi'), limit('gateway', '500M')), [
      '512Mi',
      '268435456',
      '1610612736',
      '500000000',
    ]);
    assert.deepEqual(
      limitsOf(
        limit('controller', '3e8'),
        limit('broker', 2 ** 33),
        limit('gateway', '2Gi'),
        'gateway.config.memory.limit-bytes=1GiB',
      ),
      ['512Mi', '300000000', '8589934592', '1GiB'],
    );

    // This buffer is too small for the default size of a request, unless a limit shrinks that.
    const small = ['security.mode=open', 'broker.config.limits.pending-bytes=16MiB'];
    const ownLimit = 'env[0].name=FLEETMQ_MEMORY_LIMIT_BYTES,env[0].valueFrom.resourceFieldRef.resource=limits.memory';
    assert.equal((await runCheck([], [...small, ownLimit, limit('broker', '512Mi')])).failure, undefined);
    assert.match(
      (await runCheck([], [...small, limit('broker', '8Gi')])).stderr,
      /brokers would not start.*pending-bytes/s,
    );
  });

  test("offers a PodMonitor that scrapes every pod's ops port, and copies the labels that the alerts use", () => {
    assert.ok(!render().some(({ kind }) => kind === 'PodMonitor'));
    const manifests = render('podMonitor.enabled=true,podMonitor.labels.release=prometheus');
    const { metadata, spec } = find(manifests, 'PodMonitor', 'mq-fleetmq');
    assert.deepEqual([metadata.namespace, metadata.labels.release], ['orders', 'prometheus']);
    assert.deepEqual(spec.podTargetLabels, ['app.kubernetes.io/name', 'app.kubernetes.io/instance']);
    for (const { template } of manifests.filter(isWorkload).map((workload) => workload.spec)) {
      assert.partialDeepStrictEqual(template.metadata.labels, spec.selector.matchLabels);
      assert.ok(template.spec.containers[0].ports.some(({ name }) => name === spec.podMetricsEndpoints[0].port));
    }
  });

  test('the check allows an upgrade of a cluster that does not respond, and needs no Secret that is new', async () => {
    const token = 'env[0].name=TOKEN,env[0].valueFrom.secretKeyRef.name=new,env[0].valueFrom.secretKeyRef.key=token';
    for (const values of [
      [token, 'backup.url=s3://bucket/mq,backup.existingSecret=new'],
      ['controller.tlsSecret=new'],
    ]) {
      const { failure, stderr } = await runCheck(render('security.mode=open'), ['controller.replicas=1', ...values]);
      assert.equal(failure, undefined, stderr);
      assert.match(stderr, /warning: no controller leads or responds/);
    }
  });

  test('without a leader, the check refuses only to stop a node that is running', {
    skip: process.platform !== 'linux',
  }, async () => {
    const installed = render('security.mode=open');
    const [broker] = podsOf(installed, network).filter(({ name }) => name === 'mq-fleetmq-broker-3');
    await using server = createServer((socket) => socket.destroy());
    await once(server.listen(7611, broker.address), 'listening');

    const { failure, stderr } = await runCheck(installed, ['security.mode=open,broker.replicas=1'], [broker], '200ms');
    assert.match(failure, /ended with 1/);
    assert.deepEqual(stderr.match(/\w+ \d would stop/g), ['Broker 3 would stop']);
    const repair = await runCheck(installed, ['security.mode=open,broker.config.log.level=debug'], [broker], '200ms');
    assert.equal(repair.failure, undefined, repair.stderr);
  });

  for (const mode of ['open', 'secured']) {
    test(`the check keeps the nodes that a cluster needs until its advice is followed, in ${mode} mode`, {
      skip: process.platform !== 'linux',
    }, async () => {
      await using stack = new AsyncDisposableStack();
      const sized = (count: number) => [
        `security.mode=${mode},gateway.replicas=1,controller.replicas=${count},broker.replicas=${count}`,
      ];
      const installed = render(...sized(2), `gateway.hosts={${network}1}`);
      const pods = podsOf(installed, network);
      const directory = newRoot();
      await startPods(installed, pods, directory, stack);
      const secrets = join(directory, 'mq-fleetmq-controller-1/secrets');
      const login = [
        '--tls-ca',
        `${secrets}/cluster/ca.crt`,
        '--user=admin',
        `--password-file=${secrets}/admin/admin.password`,
      ];
      const access = mode === 'open' ? [`--url=http://${network}1:7600`] : [`--url=https://${network}1:7600`, ...login];
      const run = async (command: string): Promise<void> => {
        const { code, stderr } = await fleetmq([...command.split(' ').slice(1), ...access]).ended;
        assert.equal(code, 0, `${command}: ${stderr}`);
      };
      await run('fleetmq topic create orders -p 2 -r 2 -c min.insync.replicas=2');
      await run('fleetmq topic create clicks -p 4 -r 1');

      const refusal = await runCheck(installed, sized(1), pods);
      assert.match(refusal.failure, /ended with 1/);
      assert.match(refusal.stderr, /Controller 2 would stop.*Broker 2 would stop/s);
      for (const command of refusal.stderr.match(/(?<=^ {2})fleetmq .*/gm)) await run(command);
      const consent = await runCheck(installed, sized(1), pods);
      assert.deepEqual([consent.failure, consent.stderr], [undefined, 'found nothing that prevents the change\n']);
      assert.match((await runCheck(installed, sized(3), pods)).stderr, /Controller 3 is new/);
    });
  }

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
    await client.admin.topics.create('orders', { partitions: 1, replicationFactor });
    await assert.rejects(client.admin.topics.create('another'), { code: 'LIMIT_EXCEEDED' });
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
