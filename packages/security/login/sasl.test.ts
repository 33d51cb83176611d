import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deriveCredential } from '@fleetmq/security/scram';
import * as fc from 'fast-check';
import { rfc7677 } from '../scram/testing/rfc7677.ts';
import { decodeMessage, parseClientFinal, parseClientFirst, parsePlain, verifyProof } from './sasl.ts';

test('the server accepts the example in RFC 7677 and responds with its signature', async () => {
  const options = { salt: Buffer.from(rfc7677.salt, 'base64'), iterations: 4_096 };
  const verify = (credential) =>
    verifyProof(
      credential,
      parseClientFirst(rfc7677.clientFirst),
      rfc7677.serverFirst,
      parseClientFinal(rfc7677.clientFinal),
    );
  assert.equal(verify(await deriveCredential('pencil', options)), rfc7677.serverFinal);
  assert.equal(verify(await deriveCredential('Pencil', options)), undefined);
});

test('a first message may have the flag "y", its own name as authzid, and extensions', () => {
  assert.deepEqual(parseClientFirst('y,a=a=2Cb,n=a=2Cb,r=xyz,e=1'), {
    header: 'y,a=a=2Cb,',
    bare: 'n=a=2Cb,r=xyz,e=1',
    name: 'a,b',
    nonce: 'xyz',
  });
});

for (const [parse, text, message] of [
  [parseClientFirst, 'p=tls-unique,,n=user,r=xyz', /channel binding/],
  [parseClientFirst, 'x,,n=user,r=xyz', /must have the form/],
  [parseClientFirst, 'n=user,r=xyz', /must have the form/],
  [parseClientFirst, 'n,,m=x,n=user,r=xyz', /must have the form/],
  [parseClientFirst, 'n,,n=user,r=', /must have the form/],
  [parseClientFirst, 'n,a=admin,n=user,r=xyz', /as another user/],
  [parseClientFirst, 'n,,n=a=b,r=xyz', /must escape/],
  [parseClientFirst, 'n,,n=a\nb,r=xyz', /printable/],
  [parseClientFirst, `n,,n=${'a'.repeat(250)},r=xyz`, /1 to 249/],
  [parseClientFinal, 'c=biws,r=xyz', /must have the form/],
  [parseClientFinal, 'c=biws,r=xyz,p=c2hvcnQ=', /must have the form/],
  [parsePlain, 'user\0pencil', /NUL/],
  [parsePlain, '\0user\0pen\0cil', /NUL/],
  [parsePlain, 'admin\0user\0pencil', /as another user/],
]) {
  test(`${parse.name} refuses ${JSON.stringify(text.slice(0, 30))}`, () => {
    assert.throws(() => parse(text), { code: 'INVALID_REQUEST', message });
  });
}

test('a message must be UTF-8 of at most 16 KiB', () => {
  assert.throws(() => decodeMessage(Uint8Array.of(0xff)), { code: 'INVALID_REQUEST', message: /UTF-8/ });
  assert.throws(() => decodeMessage(new Uint8Array(16_385)), { code: 'INVALID_REQUEST', message: /16385 bytes/ });
});

test('every user name survives escaping', async () => {
  const names = fc.string({ unit: fc.constantFrom('=', ',', '2C', '3D', 'n', 'é', '🔑'), minLength: 1 });
  await fc.assert(
    fc.property(names, (name) => {
      assert.equal(parseClientFirst(`n,,n=${name.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=x`).name, name);
    }),
  );
});

test('any input is parsed or refused with INVALID_REQUEST', async () => {
  const edited = fc
    .tuple(
      fc.constantFrom(rfc7677.clientFirst, rfc7677.clientFinal, '\0user\0pencil'),
      fc.nat(),
      fc.nat(3),
      fc.string({ unit: 'binary-ascii', maxLength: 3 }),
    )
    .map(([text, at, removed, added]) => Buffer.from([...text].toSpliced(at % text.length, removed, added).join('')));
  const parsers = fc.constantFrom(parseClientFirst, parseClientFinal, parsePlain);
  await fc.assert(
    fc.property(parsers, fc.oneof(edited, fc.uint8Array()), (parse, bytes) => {
      try {
        assert.ok(Object.values(parse(decodeMessage(bytes))).every((field) => field.length > 0));
      } catch (error) {
        assert.equal(error.code, 'INVALID_REQUEST');
      }
    }),
    { numRuns: 3_000 },
  );
});
