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
/** The numbers of nodes with which the cluster is healthy. */
const expected = { controllers: 3, brokers: 3 };

function kubectl(line: string, input?: string): Promise<string> {
  return run('kubectl', ['--namespace', namespace, ...line.split(' ')], { signal, input: input ?? '' });
}

function helmArguments(command: string, flags: readonly string[]): string[] {
  return [command, 'fleetmq', join(root, 'deploy/helm/fleetmq'), ...flags, '--namespace', namespace];
}

function helm(command: string, ...flags: string[]): Promise<string> {
  return run('helm', helmArguments(command, flags), { signal });
}

function upgrade(...flags: string[]): Promise<string> {
  return helm('upgrade', '--reuse-values', ...flags);
}

/** Rolls back to the revision that was deployed before `mistake`. */
async function rollBackAfter(mistake: () => Promise<unknown>): Promise<void> {
  const history: { revision: number; status: string }[] = JSON.parse(
    await run('helm', ['history', 'fleetmq', '-o', 'json', '-n', namespace], { signal }),
  );
  const deployed = history.find(({ status }) => status === 'deployed') ?? assert.fail('no revision is deployed');
  await mistake();
  await run('helm', ['rollback', 'fleetmq', String(deployed.revision), '-n', namespace], { signal });
}

/** Has a line for each pod of these roles, which changes if the pod or its container restarts. */
function incarnations(roles: string): Promise<string> {
  const columns = ':metadata.name,:metadata.uid,:status.containerStatuses[0].restartCount';
  const flags = [`--selector=app.kubernetes.io/component in (${roles})`, `--output=custom-columns=${columns}`];
  return run('kubectl', ['--namespace', namespace, 'get', 'pods', '--no-headers', ...flags], { signal });
}

/** Asserts that an upgrade to `values` fails and changes nothing. Returns what Helm has printed. */
async function refusalOf(values: string): Promise<string> {
  const versions = 'get statefulsets,deployments -o jsonpath={.items[*].metadata.generation}';
  const before = await kubectl(versions);
  const flags = ['--reuse-values', `--set=${values}`];
  const { failure, stdout, stderr } = await tryRun('helm', helmArguments('upgrade', flags), { signal });
  assert.ok(failure, `the upgrade to ${values} succeeded`);
  assert.equal(await kubectl(versions), before);
  // Helm 4 prints the log of a hook as one quoted string.
  return (stdout + stderr).replaceAll('\\n', '\n');
}

async function followAdvice(refusal: string): Promise<void> {
  const commands = refusal.match(/(?<=^ {2}fleetmq ).*/gm) ?? assert.fail(`no command in: ${refusal}`);
  for (const command of commands) await fleetmq(command);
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
  const summary = new RegExp(
    `${expected.controllers} voting controller.* ${expected.brokers} of ${expected.brokers} brokers`,
  );
  await eventually(async () => assert.match(await fleetmq('cluster health --nodes'), summary));
}

async function checkRecords(): Promise<void> {
  const values = Array.from({ length: 100 }, (_, index) => String(produced.length + index));
  await fleetmq('produce records -K :', values.map((value) => `${value}:${value}\n`).join(''));
  produced.push(...values);
  const consumed = await fleetmq('consume records --from earliest --until end -f %s\\n');
  assert.deepEqual(consumed.trim().split('\n').sort(), produced.toSorted());
}

async function step(name: string, change: () => Promise<unknown>): Promise<void> {
  await change();
  await untilHealthy();
  await checkRecords();
  process.stdout.write(`ok: ${name}\n`);
}

async function misspellSetting(): Promise<void> {
  const typo = 'broker.config.limits.pending-byte=256MiB';
  assert.match(await refusalOf(typo), /unknown key limits\.pending-byte/);
  await rollBackAfter(async () => {
    await upgrade(`--set=${typo}`, '--no-hooks');
    const exitCode =
      'get pod fleetmq-broker-3 -o jsonpath={.status.containerStatuses[0].lastState.terminated.exitCode}';
    await eventually(async () => assert.equal(await kubectl(exitCode), '2'));
    await kubectl('delete pod fleetmq-broker-2');
    await eventually(() => kubectl('exec fleetmq-broker-2 -c broker -- deploy/healthcheck.sh 7619 /readyz'));
    await checkRecords();
  });
}

async function loseQuorum(): Promise<void> {
  const others = await incarnations('broker,gateway');
  assert.match(await refusalOf('controller.replicas=1'), /fleetmq controller remove 3/);
  await upgrade('--set=controller.replicas=1,upgradeCheck.enabled=false');
  await eventually(async () => assert.doesNotMatch(await incarnations('controller'), /controller-[23]/));
  await eventually(async () => assert.match(await kubectl('get pod fleetmq-controller-1'), / 0\/1 /));
  await checkRecords();
  await upgrade('--set=controller.replicas=3,upgradeCheck.enabled=true');
  await untilHealthy();
  assert.equal(await incarnations('broker,gateway'), others);
}

async function removeBroker(): Promise<void> {
  // A group makes the cluster create an internal topic, whose replicas must move too.
  await fleetmq('consume records --group readers --from earliest --until end');
  await followAdvice(await refusalOf('broker.replicas=2'));
  await upgrade('--set=broker.replicas=2');
  await eventually(async () => assert.doesNotMatch(await incarnations('broker'), /broker-3/));
  await eventually(() => fleetmq('broker remove 3 --yes'));
  expected.brokers = 2;
}

async function removeControllers(): Promise<void> {
  await followAdvice(await refusalOf('controller.replicas=1'));
  await upgrade('--set=controller.replicas=1');
  await eventually(async () => assert.doesNotMatch(await incarnations('controller'), /controller-[23]/));
  expected.controllers = 1;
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
    return upgrade(...changes);
  });
  await step('misspelled setting', misspellSetting);
  await step('too few controllers, and the way back', loseQuorum);
  await step('lost controller volume', async () => {
    const replaceVolume = () => kubectl('delete pvc/data-fleetmq-controller-2 pod/fleetmq-controller-2');
    await replaceVolume();
    // These are the steps in docs/operating/containers.md.
    await fleetmq('controller remove 2 --yes');
    await upgrade('--set=controller.config.quorum.join=true');
    await replaceVolume();
    const { clusterDomain } = JSON.parse(
      await run('helm', ['get', 'values', 'fleetmq', '-ao', 'json', '-n', namespace]),
    );
    const address = `fleetmq-controller-2.fleetmq-controller.${namespace}.svc.${clusterDomain}:7621`;
    await eventually(() => fleetmq(`controller add ${address}`));
  });
  await step('fewer brokers', removeBroker);
  await step('fewer controllers', removeControllers);
} catch (error) {
  process.exitCode = 1;
  process.stderr.write(`${signal.aborted ? 'interrupted' : error}\n`);
  for (const line of ['get pods,pvc,events', 'logs --selector app.kubernetes.io/name=fleetmq --prefix']) {
    process.stderr.write((await tryRun('kubectl', ['--namespace', namespace, ...line.split(' ')])).stdout);
  }
} finally {
  await run('kubectl', ['delete', 'namespace', namespace]);
}
