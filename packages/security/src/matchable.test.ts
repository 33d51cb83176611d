import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requireMatchableAcl } from './matchable.ts';

const rule = { principal: 'User:ann', resourceType: 'topic', resourceName: 'payroll', prefixed: false };

for (const [change, refusal] of [
  [{ resourceName: 'payroll ' }, /remove the space/],
  [{ resourceName: 'payroll\u200b', prefixed: true }, /topic prefix "payroll\\u\{200b\}"/],
  [{ resourceName: 'pay roll' }, /only ASCII letters/],
  [{ resourceName: '"payroll"' }, /only ASCII letters/],
  [{ resourceName: '.' }, /only ASCII letters/],
  [{ resourceName: '.', prefixed: true }],
  [{ resourceName: '__queues~state' }],
  [{ resourceName: '*' }],
  [{ resourceType: 'group', resourceName: 'billing\n' }, /group name/],
  [{ resourceType: 'group', resourceName: 'équipe de nuit' }],
  [{ resourceType: 'transactional_id', resourceName: '\u00a0tx' }, /transactional ID name/],
  [{ resourceType: 'user', resourceName: 'User:ann' }, /never begins with "User:"/],
  [{ resourceType: 'token', resourceName: 'oidc:', prefixed: true }],
  [{ principal: 'User:ann ' }, /remove the space/],
  [{ principal: 'User:stored ' }],
  [{ principal: 'Group: interns' }, /remove the space/],
  [{ principal: 'User:User:ann' }, /never begins with "User:"/],
  [{ principal: 'User:oidc:ann' }, /ISSUER#SUBJECT/],
  [{ principal: 'User:oidc:https://login.example#ann' }],
  [{ principal: 'User:CN=Ann Lee, O=Example' }],
  [{ principal: 'User:*' }],
]) {
  test(`${JSON.stringify(change)} is ${refusal ? 'refused' : 'accepted'}`, () => {
    const check = () => requireMatchableAcl({ ...rule, ...change }, (name) => name === 'stored ');
    if (refusal === undefined) check();
    else assert.throws(check, { code: 'INVALID_REQUEST', message: refusal });
  });
}
