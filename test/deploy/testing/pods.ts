/**
 * Runs the pods of rendered manifests as local processes, doing the part of Kubernetes that the chart relies on: ordinals,
 * volumes, environment variables, init containers and the DNS names of headless Services. Each pod has its own loopback
 * address, which replaces 0.0.0.0, and its own directory, which is prefixed to the paths that a container mounts.
 */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type RunResult, tryRun } from '../../../scripts/programs.ts';
import { root as checkout } from '../../../scripts/tools.ts';
import { fleetmq } from './command.ts';
import { startupCaches } from './startup-caches.ts';

export const find = (manifests, kind, name) =>
  manifests.find((each) => each.kind === kind && each.metadata.name === name) ?? assert.fail(`no ${kind} ${name}`);

/** Lists the pods in the order of the manifests, at the addresses `${network}1`, `${network}2`, ... */
export function podsOf(manifests, network) {
  const pods = manifests
    .filter(({ kind }) => kind === 'StatefulSet' || kind === 'Deployment')
    .flatMap(({ metadata, spec }) =>
      Array.from({ length: spec.replicas }, (_, index) => {
        const ordinal = (spec.ordinals?.start ?? 0) + index;
        const name = `${metadata.name}-${ordinal}`;
        const { labels } = spec.template.metadata;
        const service = spec.serviceName && find(manifests, 'Service', spec.serviceName).spec;
        if (service) assert.deepEqual([service.clusterIP, service.selector], ['None', labels]);
        const host = service && `${name}.${spec.serviceName}.${metadata.namespace}.svc.cluster.local`;
        const claims = (spec.volumeClaimTemplates ?? []).map((claim) => ({ name: claim.metadata.name }));
        const pod = podOf(name, spec.template);
        return { ...pod, ordinal, host, volumes: [...pod.volumes, ...claims] };
      }),
    );
  return pods.map((pod, index) => ({ ...pod, address: `${network}${index + 1}` }));
}

export function podOf(name: string, { metadata, spec }) {
  const { initContainers = [], containers, volumes } = spec;
  return { name, annotations: metadata.annotations, initContainers, container: containers[0], volumes };
}

/** The variables with which a process resolves the names of these pods. */
export function dnsOf(pods): Record<string, string> {
  const addresses = Object.fromEntries(pods.filter(({ host }) => host).map(({ host, address }) => [host, address]));
  return {
    NODE_OPTIONS: `--import=${import.meta.resolve('./cluster-dns.ts')}`,
    POD_ADDRESSES: JSON.stringify(addresses),
  };
}

/** Resolves when every pod's service has started. */
export async function startPods(manifests, pods, directory, stack) {
  const start = (pod, container) => {
    const { args, env } = prepare(manifests, pod, container, join(directory, pod.name));
    return stack.use(fleetmq(args, { ...env, ...dnsOf(pods) }));
  };
  await Promise.all(
    pods.map(async (pod) => {
      for (const container of pod.initContainers) {
        const { code, stderr } = await start(pod, container).ended;
        assert.equal(code, 0, stderr);
      }
      await start(pod, pod.container).ready();
    }),
  );
}

/**
 * Runs a pod to its end through the image's entry point, in a Kubernetes cluster that has `manifests`. Resolves with the result
 * of its main container.
 */
export async function runPod(manifests, pod, root: string, variables: Record<string, string> = {}): Promise<RunResult> {
  const program = join(root, 'bin/fleetmq');
  mkdirSync(dirname(program), { recursive: true });
  writeFileSync(program, `#!/bin/sh\nexec "${process.execPath}" "${checkout}/apps/cli/bin/fleetmq.mjs" "$@"\n`);
  chmodSync(program, 0o755);
  const PATH = `${dirname(program)}:${process.env['PATH']}`;
  const run = (container): Promise<RunResult> => {
    const { args, env } = prepare(manifests, pod, container, root);
    const entryPoint = join(checkout, 'deploy/entrypoint.sh');
    return tryRun('sh', [entryPoint, ...args], { env: { ...startupCaches, PATH, ...env, ...variables } });
  };
  for (const container of pod.initContainers) {
    const { failure, stderr } = await run(container);
    assert.equal(failure, undefined, stderr);
  }
  return await run(pod.container);
}

/** The keys of a ConfigMap or a Secret. An optional one that does not exist has none. */
function dataOf(manifests, kind: string, name: string, isOptional = false): Record<string, string> {
  const exists = manifests.some((each) => each.kind === kind && each.metadata.name === name);
  return exists || !isOptional ? find(manifests, kind, name).data : {};
}

function fieldOf(pod, { fieldPath }): string {
  const annotation = /^metadata\.annotations\['(.+)'\]$/.exec(fieldPath)?.[1];
  if (annotation !== undefined) return pod.annotations[annotation];
  const fields = { 'metadata.name': pod.name, "metadata.labels['apps.kubernetes.io/pod-index']": String(pod.ordinal) };
  return fields[fieldPath];
}

/** The files of a volume, or of one source of a projected volume, as pairs of a name and a text. */
function filesOf(manifests, pod, { projected, downwardAPI, configMap, secret }): [string, string][] {
  if (projected) return projected.sources.flatMap((source) => filesOf(manifests, pod, source));
  if (downwardAPI) return downwardAPI.items.map(({ path, fieldRef }) => [path, fieldOf(pod, fieldRef)]);
  if (configMap) return Object.entries(dataOf(manifests, 'ConfigMap', configMap.name));
  if (!secret) return [];
  const data = dataOf(manifests, 'Secret', secret.secretName, secret.optional);
  const items = secret.items ?? Object.keys(data).map((key) => ({ key, path: key }));
  return items.filter(({ key }) => key in data).map(({ key, path }) => [path, atob(data[key])]);
}

function variableOf(manifests, pod, { fieldRef, configMapKeyRef, secretKeyRef }): string | undefined {
  if (fieldRef) return fieldOf(pod, fieldRef);
  const { name, key, optional } = configMapKeyRef ?? secretKeyRef;
  const value = dataOf(manifests, configMapKeyRef ? 'ConfigMap' : 'Secret', name, optional)[key];
  assert.ok(optional || value !== undefined, `${name} has no key ${key}`);
  return secretKeyRef && value ? atob(value) : value;
}

/** Writes the container's volumes, and returns its arguments and environment. */
function prepare(manifests, pod, container, root) {
  const mounted = new RegExp(`(?<=^|[ =])(${container.volumeMounts.map(({ mountPath }) => mountPath).join('|')})`, 'g');
  const localize = (text) => text.replace(mounted, `${root}$1`).replaceAll('0.0.0.0', pod.address ?? '0.0.0.0');
  for (const { name, mountPath } of container.volumeMounts) {
    mkdirSync(join(root, mountPath), { recursive: true });
    const volume = pod.volumes.find((each) => each.name === name);
    for (const [file, text] of filesOf(manifests, pod, volume))
      writeFileSync(join(root, mountPath, file), localize(text));
  }
  const env = {};
  for (const { prefix, configMapRef } of container.envFrom ?? []) {
    const data = dataOf(manifests, 'ConfigMap', configMapRef.name, configMapRef.optional);
    for (const [key, value] of Object.entries(data)) env[`${prefix}${key}`] = value;
  }
  const expand = (text) => localize(text.replace(/\$\((\w+)\)/g, (reference, name) => env[name] ?? reference));
  for (const { name, value, valueFrom } of container.env ?? []) {
    env[name] = valueFrom ? variableOf(manifests, pod, valueFrom) : expand(value);
  }
  return { args: container.args.map(expand), env };
}
