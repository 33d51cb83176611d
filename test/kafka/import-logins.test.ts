/** The import logs in with stores that keytool and OpenSSL have written. A secured FleetMQ plays both Kafka and the target. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { promisify } from 'node:util';
import { connect } from '@fleetmq/client/node';
import { storedIdentity, trustedCertificates } from '../../apps/cli/src/import/key-stores.ts';
import { execute } from '../../apps/cli/src/testing/terminal.ts';
import { startAccessCluster } from '../security/testing/access-cluster.ts';

const missing = ['keytool', 'openssl'].find((tool) => spawnSync(tool, ['-help']).error);
const skip = missing && `${missing} is not installed`;
const cluster = await startAccessCluster();
const cwd = mkdtempSync(join(tmpdir(), 'fleetmq-stores-'));
after(async () => {
  rmSync(cwd, { recursive: true });
  await cluster[Symbol.asyncDispose]();
});
const { url, security, client } = cluster.fleet;
const target = ['--url', url, '--tls-ca', security.caFile, '--user', 'operator', '--password-file', `${cwd}/password`];
const write = (name: string, content: string | Buffer) => writeFileSync(join(cwd, name), content);
const run = (tool: string, line: string) => promisify(execFile)(tool, line.split(' '), { cwd });
const store = (kind: 'trust' | 'key', file: string, password = 'st0re-secret') =>
  `ssl.${kind}store.location=${cwd}/${file}\nssl.${kind}store.password=${password}\n`;
const jaas = (module: string, password = 'us3r-secret') =>
  `org.apache.kafka.common.security.${module}LoginModule required username="mover" password="${password}";`;

before(async () => {
  if (skip) return;
  await cluster.createTopics('orders');
  await client.admin.users.set('mover', 'us3r-secret', { iterations: 4_096 });
  await client.admin.users.set('operator', 'operator-secret', { iterations: 4_096 });
  await cluster.grant('operator', 'ALL cluster *');
  for (const name of ['mover', 'CN=mover']) await cluster.grant(name, 'READ topic orders');
  const { cert, key } = await security.issue({ client: 'mover' });
  write('client.pem', cert + key);
  write('ca.pem', security.ca);
  write('roots.pem', rootCertificates.join('\n'));
  write('password', 'operator-secret');
  const trust = '-importcert -noprompt -file ca.pem -storepass st0re-secret -keystore';
  await run('keytool', `${trust} trust.jks -storetype JKS`);
  await run('keytool', `${trust} trust.jceks -storetype JCEKS`);
  await run('keytool', `${trust} trust.p12`);
  await run('keytool', `${trust} trust-old.p12 -J-Dkeystore.pkcs12.legacy`);
  const pkcs12 = 'pkcs12 -export -passout pass:st0re-secret';
  await run('openssl', `${pkcs12} -nokeys -in roots.pem -out roots.p12`);
  await run('openssl', 'pkcs12 -export -passout pass:pässwört -nokeys -in ca.pem -out umlaut.p12');
  await run('openssl', 'pkcs12 -export -passout pass: -nokeys -in ca.pem -out open.p12');
  await run('openssl', `${pkcs12} -in client.pem -name client -out key.p12`);
  await run('openssl', `${pkcs12} -in client.pem -certfile ca.pem -legacy -out key-old.p12`);
  const convert = '-importkeystore -srckeystore key.p12 -srcstorepass st0re-secret -deststorepass st0re-secret';
  await run('keytool', `${convert} -destkeystore key.jks -deststoretype JKS -srcalias client -destkeypass k3y-secret`);
  await run('keytool', `${convert} -destkeystore key-java8.p12 -J-Dkeystore.pkcs12.legacy`);
  const rsa = '-genkeypair -keyalg RSA -dname CN=rsa -storepass st0re-secret -keypass st0re-secret -keystore';
  await run('keytool', `${rsa} rsa.jks -storetype JKS`);
  await run('keytool', `${rsa} rsa.p12 -J-Dkeystore.pkcs12.legacy`);
});

function dryRun(properties: string, env = {}) {
  write('client.properties', `bootstrap.servers=${new URL(url).host}\n${properties}`);
  return execute(['import', 'kafka', '--dry-run', '--command-config', `${cwd}/client.properties`, ...target], { env });
}

async function assertLogsIn(properties: string, env = {}) {
  const { out, err } = await dryRun(properties, env);
  assert.match(out, /^orders +\d/m, `${properties}\n${err}`);
}

test('files in the style of MSK, Aiven, Strimzi and Confluent work', { skip }, async () => {
  const msk = `security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nssl.truststore.location=${cwd}/trust.jks\n`;
  write(
    'users_jaas.conf',
    `Client { x required; };\nKafkaClient{\n  // The import's user\n  ${jaas('scram.Scram')}\n};\n`,
  );
  await assertLogsIn(msk, { KAFKA_OPTS: `-Xmx1g -Djava.security.auth.login.config=${cwd}/users_jaas.conf` });
  await assertLogsIn(`${msk}sasl.jaas.config=${jaas('scram.Scram')}
    sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler`);

  const aiven = `security.protocol=SSL\nssl.protocol=TLS\nssl.keystore.type=PKCS12\nssl.truststore.type=JKS
    ssl.key.password=st0re-secret\n${store('key', 'key.p12')}${store('trust', 'trust.jks')}`;
  await assertLogsIn(aiven);

  write('ca.password', 'st0re-secret\n');
  write('user.properties', 'password=us3r-secret');
  const strimzi = `security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nconfig.providers=dir, file
    config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
    config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider
    sasl.jaas.config=${jaas('scram.Scram', `\${file:${cwd}/user.properties:password}`)}
    ssl.truststore.type=PKCS12\n${store('trust', 'trust.p12', `\${dir:${cwd}:ca.password}`)}`;
  await assertLogsIn(strimzi);

  const confluent = `security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\nclient.dns.lookup=use_all_dns_ips
    sasl.jaas.config=${jaas('plain.Plain').replaceAll('"', "'")}\nsasl.kerberos.service.name=kafka
    basic.auth.credentials.source=USER_INFO\nssl.trustmanager.algorithm=PKIX\n${store('trust', 'trust.jks')}`;
  await assertLogsIn(confluent);
});

test('stores with old and new algorithms work, whatever type is declared', { skip }, async () => {
  for (const stores of [
    store('trust', 'trust-old.p12') + store('key', 'key-old.p12'),
    store('trust', 'umlaut.p12', 'pässwört') + store('key', 'key-java8.p12'),
    `${store('trust', 'open.p12', '')}${store('key', 'key.jks')}ssl.key.password=k3y-secret`,
  ])
    await assertLogsIn(`security.protocol=SSL\nssl.truststore.type=JKS\nssl.keystore.type=PKCS12\n${stores}`);
});

test('certificates and RSA keys are read intact', { skip }, () => {
  const open = (path: string) => ({
    name: 'ssl.keystore',
    path,
    bytes: readFileSync(join(cwd, path)),
    password: 'st0re-secret',
  });
  assert.equal(
    trustedCertificates(open('roots.p12')),
    rootCertificates.map((pem) => new X509Certificate(pem)).join(''),
  );
  for (const file of ['rsa.jks', 'rsa.p12']) {
    const { key, cert } = storedIdentity(open(file), 'st0re-secret');
    assert.ok(new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)), file);
  }
});

test('a wrong store or password is named, without showing a secret', { skip }, async () => {
  write('short.jks', readFileSync(join(cwd, 'trust.jks')).subarray(0, 200));
  write('empty', '');
  const cases = [
    [store('trust', 'trust.jks', 'bad-secret'), 2, /check ssl.truststore.password/],
    [store('trust', 'trust.p12', 'bäd-secret'), 2, /check ssl.truststore.password/],
    [store('trust', 'trust.p12', ''), 2, /set ssl.truststore.password/],
    [store('trust', 'short.jks', ''), 2, /corrupt|intact/],
    [store('trust', 'trust.jceks'), 2, /keytool -importkeystore/],
    [store('key', 'empty'), 2, /ssl.keystore.location must be/],
    [store('key', 'key.p12', 'bad-secret'), 2, /check ssl.keystore.password/],
    [store('key', 'key.jks'), 2, /check ssl.key.password/],
    [store('trust', 'roots.p12') + store('key', 'key.p12'), 3, /certificate/],
  ];
  for (const [stores, exitCode, expected] of cases) {
    const { code, err } = await dryRun(`security.protocol=SSL\n${stores}`);
    assert.equal(code, exitCode, err);
    assert.match(err, expected);
    assert.doesNotMatch(err, /secret/);
  }
});

test('the script of --print-acls passes through a shell, and creates the same rules', { skip }, async () => {
  const { acls } = client.admin;
  const principal = "User:CN=o'neil $HOME,O=A\\, B";
  const rule = { principal, host: '*', allow: true, operation: 'ALL', resourceType: 'group', prefixed: false };
  await acls.create([
    ...['a,b', 'two  spaces', '--yes', '$(echo x) `echo y` "z"; é', '*'].map((resourceName) => ({
      ...rule,
      resourceName,
    })),
    { ...rule, resourceType: 'transactional_id', resourceName: 'pay-', prefixed: true, host: '::1' },
    { ...rule, resourceType: 'topic', resourceName: 'orders', operation: 'ALTER_CONFIGS', allow: false },
  ]);
  const original = await acls.list({ principal });
  const login = 'sasl.mechanism=PLAIN\nsasl.username=operator\nsasl.password=operator-secret';
  write('admin.properties', `security.protocol=SASL_SSL\n${store('trust', 'trust.jks')}${login}`);
  const source = ['--bootstrap-server', new URL(url).host, '--command-config', `${cwd}/admin.properties`];
  const script = await execute(['import', 'kafka', '--print-acls', ...source]);
  await acls.delete(original);
  write('acls.sh', `fleetmq() { printf '%s\\t' "$@"; echo; }\n${script.out}`);
  for (const line of (await run('sh', 'acls.sh')).stdout.split('\t\n').slice(0, -1)) {
    const { code, err } = await execute([...line.split('\t'), ...target]);
    assert.equal(code, 0, err);
  }
  assert.deepEqual(new Set(await acls.list({ principal })), new Set(original));

  // The script has denied mover the topic's settings, which a consumer must not need.
  await client.producer().send('orders', 'one');
  await using mover = await connect({
    url,
    tls: { ca: security.ca },
    auth: { username: 'mover', password: 'us3r-secret' },
  });
  await assert.rejects(mover.admin.topics.describe('orders'), { code: 'UNAUTHORIZED' });
  assert.equal((await Array.fromAsync(mover.consumer({ topic: 'orders', from: 'earliest', until: 'end' }))).length, 1);
});
