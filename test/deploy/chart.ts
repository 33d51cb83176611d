/**
 * `npm run test:chart -- [HELM FLAGS]` tests the Helm chart in the current context of your kubeconfig. It creates a
 * namespace, changes nothing outside it, and deletes it at the end. The flags go to `helm install`.
 *
 * After each step, the cluster must become healthy, accept records and return all the earlier ones.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { run, tryRun } from '../../scripts/programs.ts';
import { root } from '../../scripts/tools.ts';

const namespace = `fleetmq-test-${randomBytes(4).toString('hex')}`;
const interrupt = new AbortController();
const { signal } = interrupt;
const produced: string[] = [];

function kubectl(line: string, input?: string): Promise<string> {
  return run('kubectl', ['--namespace', namespace, ...line.split(' ')], { signal, input: input ?? '' });
}

function helm(command: string, ...flags: string[]): Promise<string> {
  const chart = join(root, 'deploy/helm/fleetmq');
  return run('helm', [command, 'fleetmq', chart, ...flags, '--namespace', namespace], { signal });
}

/** Runs the CLI in a controller's pod, which has the CA and the administrator's password. */
function fleetmq(line: string, input?: string): Promise<string> {
  const login = '--tls-ca /secrets/cluster/ca.crt --user admin --password-file /secrets/admin/admin.password';
  const command = `fleetmq ${line} --url https://fleetmq-gateway:7600 ${login}`;
  return kubectl(`exec -i fleetmq-controller-1 -c controller -- ${command}`, input);
}

/** A new pod's DNS name can take a while to resolve. */
async function eventually(action: () => Promise<unknown>): Promise<unknown> {
  const deadlineMs = performance.now() + 300_000;
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await delay(5_000, undefined, { signal });
    }
  }
}

async function untilHealthy(): Promise<void> {
  for (const name of ['statefulset/fleetmq-controller', 'statefulset/fleetmq-broker', 'deployment/fleetmq-gateway']) {
    await kubectl(`rollout status ${name}`);
  }
  await eventually(async () =>
    assert.match(await fleetmq('cluster health --nodes'), /3 voting controllers.* 3 of 3 brokers/),
  );
}

async function step(name: string, change: () => Promise<unknown>): Promise<void> {
  await change();
  await untilHealthy();
  const values = Array.from({ length: 100 }, (_, index) => String(produced.length + index));
  await fleetmq('produce records -K :', values.map((value) => `${value}:${value}\n`).join(''));
  produced.push(...values);
  const consumed = await fleetmq('consume records --from earliest --until end -f %s\\n');
  assert.deepEqual(consumed.trim().split('\n').sort(), produced.toSorted());
  process.stdout.write(`ok: ${name}\n`);
}

await kubectl(`create namespace ${namespace}`);
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interrupt.abort());
try {
  process.stdout.write(`testing in the namespace ${namespace}\n`);
  await kubectl(`label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted`);
  await step('install', async () => {
    await helm('install', ...process.argv.slice(2));
    await untilHealthy();
    await fleetmq('topic create records -p 6');
  });
  await step('deleted pods', () => kubectl('delete pod fleetmq-controller-3 fleetmq-broker-1'));
  await step('rolling update', () => {
    const changes = ['controller', 'broker', 'gateway'].map((role) => `--set=${role}.podAnnotations.test=updated`);
    return helm('upgrade', '--reuse-values', ...changes);
  });
  await step('lost controller volume', async () => {
    const replaceVolume = () => kubectl('delete pvc/data-fleetmq-controller-2 pod/fleetmq-controller-2');
    await replaceVolume();
    // These are the steps in docs/operating/containers.md.
    await fleetmq('controller remove 2 --yes');
    await helm('upgrade', '--reuse-values', '--set=controller.config.quorum.join=true');
    await replaceVolume();
    const { clusterDomain } = JSON.parse(
      await run('helm', ['get', 'values', 'fleetmq', '-ao', 'json', '-n', namespace]),
    );
    const address = `fleetmq-controller-2.fleetmq-controller.${namespace}.svc.${clusterDomain}:7621`;
    await eventually(() => fleetmq(`controller add ${address}`));
  });
} catch (error) {
  process.exitCode = 1;
  process.stderr.write(`${signal.aborted ? 'interrupted' : error}\n`);
  for (const line of ['get pods,pvc,events', 'logs --selector app.kubernetes.io/name=fleetmq --prefix']) {
    process.stderr.write((await tryRun('kubectl', ['--namespace', namespace, ...line.split(' ')])).stdout);
  }
} finally {
  await run('kubectl', ['delete', 'namespace', namespace]);
}
