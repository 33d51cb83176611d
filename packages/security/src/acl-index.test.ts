import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AclIndex, unknownGroups } from './acl-index.ts';
import { requireEffective } from './kafka-rules.ts';
import { canonicalHost, checkAcl, peerHost } from './validate.ts';

const rule = (fields) =>
  checkAcl({
    principal: 'User:alice',
    host: '*',
    operation: 'READ',
    allow: true,
    resourceType: 'topic',
    resourceName: 'orders',
    prefixed: false,
    ...fields,
  });
const alice = { principal: 'User:alice', groups: ['Group:staff'], host: '10.0.0.1' };

for (const [what, rules, access, allowed] of [
  ['the default is deny', [], {}, false],
  ['a literal rule allows', [{}], {}, true],
  ['a literal rule does not match as a prefix', [{ resourceName: 'order' }], {}, false],
  ['a prefix allows', [{ resourceName: 'ord', prefixed: true }], {}, true],
  ['another principal', [{ principal: 'User:bob' }], {}, false],
  ['a group', [{ principal: 'Group:staff' }], {}, true],
  ['a user named like the group', [{ principal: 'User:staff' }], {}, false],
  ['any user', [{ principal: 'User:*' }], {}, true],
  ['this host', [{ host: '::ffff:10.0.0.1' }], {}, true],
  ['another host', [{ host: '10.0.0.2' }], {}, false],
  ['another resource type', [{ resourceType: 'group' }], {}, false],
  ['READ does not imply WRITE', [{}], { operation: 'WRITE' }, false],
  ['READ implies DESCRIBE', [{}], { operation: 'DESCRIBE' }, true],
  ['CREATE does not imply DESCRIBE', [{ operation: 'CREATE' }], { operation: 'DESCRIBE' }, false],
  ['deny wins', [{ operation: 'ALL' }, { principal: 'User:*', resourceName: '*', allow: false }], {}, false],
  ['denying READ leaves DESCRIBE', [{ operation: 'ALL' }, { allow: false }], { operation: 'DESCRIBE' }, true],
  ['denying READ denies ALL', [{ operation: 'ALL' }, { allow: false }], { operation: 'ALL' }, false],
  ['a wildcard skips internal topics', [{ resourceName: '*' }], { resourceName: '__groups' }, false],
  [
    'a prefix skips internal topics',
    [{ resourceName: '__groups', prefixed: true }],
    { resourceName: '__groups' },
    false,
  ],
  ['an internal topic by name', [{ resourceName: '__groups' }], { resourceName: '__groups' }, true],
  ...[
    ['ALTER', 'DESCRIBE', '__groups', true],
    ['ALTER', 'READ', '__groups', false],
    ['ALTER', 'DESCRIBE', 'orders', false],
    ['DESCRIBE', 'DESCRIBE', '__groups', false],
  ].map(([onCluster, operation, resourceName, allowed]) => [
    `${onCluster} on the cluster ${allowed ? 'implies' : 'does not imply'} ${operation} on ${resourceName}`,
    [{ operation: onCluster, resourceType: 'cluster', resourceName: '' }],
    { operation, resourceName },
    allowed,
  ]),
  [
    'a deny rule hides an internal topic from an administrator',
    [
      { operation: 'ALL', resourceType: 'cluster', resourceName: '' },
      { operation: 'DESCRIBE', resourceName: '__groups', allow: false },
    ],
    { operation: 'DESCRIBE', resourceName: '__groups' },
    false,
  ],
  ['the cluster', [{ resourceType: 'cluster', resourceName: '' }], { resourceType: 'cluster' }, true],
  ...[
    ['DESCRIBE_CONFIGS', 'DESCRIBE_CONFIGS', true],
    ['DESCRIBE_CONFIGS', 'DESCRIBE', false],
    ['ALTER_CONFIGS', 'DESCRIBE_CONFIGS', true],
    ['ALTER_CONFIGS', 'DESCRIBE', false],
    ['ALTER_CONFIGS', 'ALTER', false],
    ['READ', 'DESCRIBE_CONFIGS', true],
    ['DESCRIBE', 'ALTER_CONFIGS', false],
    ['ALTER', 'ALTER_CONFIGS', true],
    ['ALL', 'ALTER_CONFIGS', true],
    ['ALL !ALTER', 'ALTER_CONFIGS', false],
    ['ALL !DESCRIBE', 'DESCRIBE_CONFIGS', false],
    ['ALL !ALTER_CONFIGS', 'ALTER_CONFIGS', false],
    ['ALL !ALTER_CONFIGS', 'ALTER', true],
    ['ALL !DESCRIBE_CONFIGS', 'DESCRIBE_CONFIGS', false],
    ['ALTER_CONFIGS !ALTER', 'ALTER_CONFIGS', true],
    ['ALTER_CONFIGS !ALL', 'ALTER_CONFIGS', false],
    ['CREATE@cluster', 'CREATE', true],
    ['CREATE@cluster', 'DESCRIBE', false],
    ['CREATE@cluster', 'CREATE', false, { resourceName: '__groups' }],
    ['CREATE@cluster', 'CREATE', false, { resourceType: 'token' }],
    ['CREATE@cluster !CREATE', 'CREATE', false],
    ['CREATE@cluster !CREATE@cluster', 'CREATE', false],
    ['CREATE !CREATE@cluster', 'CREATE', true],
    ['ALL@cluster', 'CREATE', false],
  ].map(([rules, operation, allowed, resource = {}]) => [
    `${rules} ${allowed ? 'allows' : 'does not allow'} ${operation} ${Object.values(resource)}`,
    rules.split(' ').map((text) => ({
      operation: /\w+/.exec(text)[0],
      allow: !text.startsWith('!'),
      ...(text.endsWith('@cluster') && { resourceType: 'cluster', resourceName: '' }),
    })),
    { operation, ...resource },
    allowed,
  ]),
]) {
  test(`ACLs: ${what}`, () => {
    const request = { operation: 'READ', resourceType: 'topic', resourceName: 'orders', ...access };
    assert.equal(new AclIndex(rules.map(rule)).decide(alice, request).allowed, allowed);
  });
}

for (const [fields, message] of [
  [{ principal: 'alice' }, /invalid principal "alice"/],
  [{ principal: `User:CN=a,O=${'x'.repeat(512)}` }, /at most 512 characters/],
  [{ operation: 'IDEMPOTENT_WRITE' }, /resource type for IDEMPOTENT_WRITE "topic": expected cluster/],
  [{ host: 'db.example' }, /invalid host/],
  [{ host: '10.0.0.0/8' }, /invalid host/],
  [{ host: '10.0.0.01' }, /invalid host/],
  [{ operation: 'PRODUCE' }, /invalid operation/],
  [{ resourceType: 'queue' }, /invalid resource type/],
  [{ resourceName: '' }, /invalid resource name/],
  [{ resourceName: 'orders*' }, /without "\*"/],
]) {
  test(`refused: ${JSON.stringify(fields)}`, () =>
    assert.throws(() => rule(fields), { code: 'INVALID_REQUEST', message }));
}

test("a subject with unknown groups gets every group's deny rules, and no group's allow rules", () => {
  const index = new AclIndex(
    [
      { resourceName: 'payroll' },
      { resourceName: 'payroll', principal: 'Group:contractors', allow: false },
      { resourceName: 'orders' },
      { resourceName: 'orders', principal: 'User:bob', allow: false },
      { resourceName: 'news', principal: 'Group:staff' },
    ].map(rule),
  );
  const mayRead = (resourceName) =>
    index.decide({ ...alice, groups: [unknownGroups] }, { operation: 'READ', resourceType: 'topic', resourceName });
  assert.deepEqual(
    ['payroll', 'orders', 'news'].map((name) => mayRead(name).allowed),
    [false, true, false],
  );
});

test('a rule for a whole subject applies to that certificate alone, and only its denials to an unknown subject', () => {
  const principal = 'User:CN=billing, ou=pay';
  const rules = [
    { principal, resourceName: 'own' },
    { principal, resourceName: 'denied', allow: false },
    { principal: 'User:CN=billing', resourceName: 'denied' },
  ].map(rule);
  const readable = (identity) =>
    ['own', 'denied'].filter((resourceName) => {
      const subject = { ...alice, principal: 'User:CN=billing', ...identity };
      const access = { operation: 'READ', resourceType: 'topic', resourceName };
      return new AclIndex(rules).decide(subject, access).allowed;
    });
  assert.deepEqual(readable({ distinguishedName: 'CN=billing,OU=pay' }), ['own']);
  assert.deepEqual(readable({ distinguishedName: 'CN=billing,OU=ops' }), ['denied']);
  assert.deepEqual(readable({}), []);
  assert.deepEqual(readable({ principal: 'User:cn=billing,OU=pay' }), []);
});

test('a new rule that would be ignored is refused', () => {
  const check =
    (fields, isUser = false) =>
    () =>
      requireEffective(rule(fields), isUser);
  for (const fields of [
    { principal: 'User:CN=a,OU=b' },
    { principal: 'User:CN=Doe\\, John' },
    { operation: 'CREATE', resourceType: 'cluster', resourceName: '' },
  ]) {
    assert.doesNotThrow(check(fields));
  }
  for (const name of ['CN=a,O=Example, Inc.', 'CN=a,TEAM=b', 'CN=a,CN=Users,DC=b', '/O=b/CN=a', 'CN=a,O=b,']) {
    assert.throws(check({ principal: `User:${name}` }), { message: /invalid certificate subject/ }, name);
  }
  for (const name of ['CN=a', 'CN=Doe, John', 'CN=CORP\\dave', 'CN=C++', 'uid=a,dc=b', 'oidc:https://b#OU=c,CN=a']) {
    assert.doesNotThrow(check({ principal: `User:${name}` }), name);
  }
  assert.doesNotThrow(check({ principal: 'User:cn=a,dc=b' }, true));
});

test('an IPv6 address has one spelling', () => {
  assert.equal(canonicalHost('2001:DB8:0:0::01'), '2001:db8::1');
  assert.equal(canonicalHost('[::1]'), '::1');
});

test('every spelling of an IPv4-mapped address matches the IPv4 client', () => {
  const spellings = [
    '::ffff:10.0.0.2',
    '[::ffff:10.0.0.2]',
    '::ffff:a00:2',
    '[::FFFF:0A00:0002]',
    '0:0:0:0:0:ffff:a00:2',
  ];
  for (const host of spellings) assert.equal(rule({ host }).host, '10.0.0.2', host);
  assert.equal(canonicalHost('::ffff:ffff:0'), '255.255.0.0');
  for (const host of ['::ffff:a00', '::a00:2', '1::ffff:a00:2']) assert.equal(canonicalHost(host), host);
  for (const host of ['::ffff:10.0.0.256', '[10.0.0.2]', 'fe80::1%eth0']) assert.equal(canonicalHost(host), undefined);
});

test("a connection's address has the spelling of the rules", () => {
  const addresses = ['10.0.0.2:443', '[::ffff:10.0.0.2]:443', '[2001:DB8::01]:443', '[fe80::1%eth0]:443', 'unknown'];
  assert.deepEqual(addresses.map(peerHost), ['10.0.0.2', '10.0.0.2', '2001:db8::1', 'fe80::1', 'unknown']);
});
