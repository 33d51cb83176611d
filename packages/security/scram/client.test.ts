import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { deriveCredential, ScramClient } from './index.ts';
import { saslprep } from './saslprep.ts';
import { rfc7677 } from './testing/rfc7677.ts';

/** Logs in as the user of RFC 7677 at a server that returns these messages, and returns what the client sent. */
async function loginAgainst(
  serverFirst,
  serverFinal = rfc7677.serverFinal,
  client = new ScramClient('user', 'pencil'),
) {
  const sent = [];
  await client.login(async ({ authData, conversationId }) => {
    sent.push([Buffer.from(authData).toString(), [...conversationId]]);
    return { authData: Buffer.from(sent.length === 1 ? serverFirst : serverFinal), conversationId: Uint8Array.of(7) };
  }, rfc7677.clientNonce);
  return sent;
}

test('the client sends the messages of the example in RFC 7677', async () => {
  assert.deepEqual(await loginAgainst(rfc7677.serverFirst), [
    [rfc7677.clientFirst, []],
    [rfc7677.clientFinal, [7]],
  ]);
});

test('only the first login with a salt runs PBKDF2', async (t) => {
  const deriveBits = t.mock.method(crypto.subtle, 'deriveBits');
  const client = new ScramClient('user', 'pencil');
  await loginAgainst(rfc7677.serverFirst, rfc7677.serverFinal, client);
  await loginAgainst(rfc7677.serverFirst, rfc7677.serverFinal, client);
  assert.equal(deriveBits.mock.callCount(), 1);
  await assert.rejects(loginAgainst(rfc7677.serverFirst.replace('s=W', 's=X'), rfc7677.serverFinal, client));
  assert.equal(deriveBits.mock.callCount(), 2);
});

for (const [name, serverFirst, message] of [
  ['fewer than 4,096 iterations', rfc7677.serverFirst.replace('4096', '4095'), /4095 iterations/],
  ['too many iterations', rfc7677.serverFirst.replace('4096', '10000001'), /10000001 iterations/],
  ['a prefixed nonce', rfc7677.serverFirst.replace('r=', 'r=x'), /nonce/],
  ['no nonce of its own', rfc7677.serverFirst.replace(rfc7677.serverNonce, ''), /nonce/],
  ['a mandatory extension', `m=x,${rfc7677.serverFirst}`, /malformed/],
  ['an empty salt', rfc7677.serverFirst.replace(rfc7677.salt, ''), /malformed/],
]) {
  test(`the client refuses a server that sends ${name}`, () =>
    assert.rejects(loginAgainst(serverFirst), { code: 'UNAUTHENTICATED', message }));
}

test('the client refuses a wrong server signature', async () => {
  for (const serverFinal of ['', 'e=invalid-proof', rfc7677.serverFinal.replace('v=6', 'v=7')]) {
    await assert.rejects(loginAgainst(rfc7677.serverFirst, serverFinal), { message: /did not prove/ });
  }
});

test('any edit of the first server message is refused with UNAUTHENTICATED', async () => {
  const { serverFirst } = rfc7677;
  const edits = fc
    .tuple(fc.nat(serverFirst.length - 5), fc.nat(3), fc.string({ unit: 'binary', maxLength: 3 }))
    .map(([at, removed, added]) => serverFirst.slice(0, at) + added + serverFirst.slice(at + removed))
    .filter((edited) => edited !== serverFirst);
  await fc.assert(
    fc.property(fc.oneof(edits, fc.string()), (text) =>
      assert.rejects(loginAgainst(text), { code: 'UNAUTHENTICATED' }),
    ),
  );
});

test('SASLprep maps the examples of RFC 4013, and allows emoji', () => {
  const passwords = ['I\u00ADX', 'user', 'USER', '\u00AA', '\u2168', 'a\u00A0b', 'e\u0301', '\u{1F511}'];
  assert.deepEqual(passwords.map(saslprep), ['IX', 'user', 'USER', 'a', 'IX', 'a b', '\u00E9', '\u{1F511}']);
});

test('deriveCredential draws a salt, and refuses invalid input', async () => {
  const [first, second] = await Promise.all([1, 2].map(() => deriveCredential('pencil', { iterations: 4096 })));
  assert.equal(first.salt.length, 16);
  assert.notDeepEqual(first.storedKey, second.storedKey);
  assert.deepEqual(await deriveCredential('pen\u00ADcil', first), first);
  for (const password of ['', '\u00AD', 'pencil\n', '\u0007', '\uD800']) {
    await assert.rejects(deriveCredential(password), { code: 'INVALID_REQUEST', message: /^the password/ });
  }
  await assert.rejects(deriveCredential('pencil', { iterations: 4095 }), { message: /not 4095/ });
});
