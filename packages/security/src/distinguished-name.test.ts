import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { makeTestCertificate } from '@fleetmq/shared/runtime/testing';
import { parseDistinguishedName, subjectOfCertificate } from './distinguished-name.ts';

const [o, ou, email, unlisted] = ['55040a', '55040b', '2a864886f70d010901', '2b0601040182370a'];

for (const [otherNames, same, different] of [
  [[], ['CN=a', 'cn = a', '2.5.4.3=#0c0161', 'OID.2.5.4.3=a'], ['CN=A', 'CN=a,O=b', 'O=a', 'CN=a\\ ', 'CN=a,']],
  [
    [{ [o]: 'b' }, { [ou]: 'c' }],
    ['CN=a,OU=c,O=b', 'cn=a, ou=c; o=b'],
    ['O=b,OU=c,CN=a', 'CN=a,OU=c+O=b', 'CN=a,OU=c'],
  ],
  [[{ [o]: 'b,OU=c' }], ['CN=a,O=b\\,OU\\=c', 'CN=a,O=b\\2cOU=c', 'CN=a,O="b,OU=c"'], ['CN=a,O=b,OU=c']],
  [[{ [o]: ' b+\\ ' }], ['CN=a,O=\\ b\\+\\\\\\ ', 'CN=a, O=" b+\\\\ "'], ['CN=a,O=b\\+\\\\']],
  [[{ [o]: '#0c0161' }], ['CN=a,O=\\#0c0161'], ['CN=a,O=#0c0161']],
  [[{ [o]: 'b', [ou]: 'c' }], ['CN=a,O=b+OU=c', 'CN=a,OU=c + O=b'], ['CN=a,O=b,OU=c']],
  [[{ [o]: 'Mü' }], ['CN=a,O=Mü', 'CN=a,O=M\\C3\\BC', 'CN=a,O=#1e04004d00fc'], ['CN=a,O=Mu', 'CN=a,O=M\\FC']],
  [[{ [email]: 'b@c' }], ['CN=a,emailAddress=b@c', 'CN=a,1.2.840.113549.1.9.1=#1603624063'], ['CN=a,MAIL=b@c']],
  [[{ [unlisted]: 'b' }], ['CN=a,1.3.6.1.4.1.311.10=#0C0162'], ['CN=a,1.3.6.1.4.1.311.10=#0c0262']],
]) {
  test(`the spellings of ${same[0]} name one certificate`, () => {
    const { cert } = makeTestCertificate({ commonName: 'a', otherNames });
    const subject = subjectOfCertificate(new X509Certificate(cert).raw);
    assert.deepEqual(subject.commonNames, ['a']);
    for (const text of same) assert.deepEqual(parseDistinguishedName(text), subject, text);
    for (const text of different) assert.notEqual(parseDistinguishedName(text)?.canonical, subject.canonical, text);
  });
}
