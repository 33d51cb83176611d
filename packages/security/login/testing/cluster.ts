/** A cluster for authentication tests: nodes with their own copies of the metadata, on a clock that tests move by hand. */
import { create } from '@bufbuild/protobuf';
import { AuthService } from '@fleetmq/gen/client/auth';
import { MetadataImage, securityKey, withFormerPasswords } from '@fleetmq/metadata';
import { deriveCredential, ScramClient } from '@fleetmq/security/scram';
import { DomainError, seededRandom, silentLogger } from '@fleetmq/shared';
import { securitySettings } from '@fleetmq/shared/node';
import { HandClock } from '@fleetmq/shared/testing';
import { createLogins } from '../index.ts';

export const refused = { code: 'UNAUTHENTICATED', message: 'the credentials are missing, invalid or expired' };

export class TestCluster {
  readonly time = new HandClock();
  readonly random;
  /** The events of each metadata version. */
  readonly history = [];
  readonly nodes = [];
  /** The fields and message of every log line. */
  readonly logs = [];
  readonly failedLogins = [];
  hasQuorum = true;

  /** Has token keys and the user "alice" with the password "secret". */
  static async start(seed = 1) {
    const cluster = new TestCluster(seed);
    cluster.addKey(0);
    cluster.addKey(1);
    await cluster.setUser('alice', 'secret');
    return cluster;
  }

  constructor(seed = 1) {
    this.random = seededRandom(seed);
    this.time.nowMs = 1_800_000_000_000;
  }

  get lastReason() {
    return this.logs.at(-1).reason;
  }

  advance(ms) {
    this.time.moveTo(this.time.nowMs + ms);
  }

  addNode(settings = {}, deps = {}) {
    const node = new TestNode(this, settings, deps);
    this.nodes.push(node);
    node.catchUp();
    return node;
  }

  addKey(keyId) {
    this.put({ kind: 'token-key', keyId, secret: this.random.bytes(32), createdAtMs: this.time.nowMs });
  }

  async setUser(name, password, iterations = 4_096) {
    const credential = await deriveCredential(password, { iterations, salt: this.random.bytes(16) });
    this.put({ kind: 'user', name, ...credential, version: this.history.length + 1 });
  }

  /** Changes a password as the controllers do. */
  async rotate(name, password, keepMs = 0) {
    const stored = this.history.flat().findLast(({ entry }) => entry?.name === name).entry;
    const user = {
      kind: 'user',
      name,
      ...(await deriveCredential(password, stored)),
      version: this.history.length + 1,
    };
    this.put(withFormerPasswords(user, stored, keepMs && this.time.nowMs + keepMs));
  }

  put(entry) {
    this.#commit({ kind: 'security-changed', entry });
  }

  remove(id) {
    this.#commit({ kind: 'security-removed', key: securityKey(id) });
  }

  #commit(event) {
    this.history.push([event]);
    for (const node of this.nodes) if (!node.isLagging) node.catchUp();
  }
}

class TestNode {
  readonly image = new MetadataImage();
  readonly logins;
  readonly #cluster;
  /** A lagging node receives metadata only when it asks for it. */
  isLagging = false;

  constructor(cluster, settings, deps) {
    this.#cluster = cluster;
    const log = (fields, message) => cluster.logs.push({ ...fields, message });
    this.logins = createLogins({
      settings: securitySettings.parse({ mode: 'secured', ...settings }),
      watch: { image: this.image, waitForVersion: async () => this.catchUp() },
      latest: {
        reach: async () => {
          if (cluster.hasQuorum) this.catchUp();
          return cluster.hasQuorum;
        },
      },
      calls: {
        unary: async ({ name }, { sessionId, principal, expiresAtMs, subject }) => {
          if (!cluster.hasQuorum) throw new DomainError('NOT_AVAILABLE', 'no quorum');
          const version = cluster.history.length + 1;
          if (name === 'RevokeSubject')
            cluster.put({ kind: 'subject-revocation', principal, subject, version, expiresAtMs: 0 });
          if (name === 'RevokeSession')
            cluster.put({ kind: 'revocation', sessionId, principal, expiresAtMs: Number(expiresAtMs) });
          return { metadataVersion: BigInt(cluster.history.length) };
        },
      },
      clock: cluster.time.clock,
      timers: cluster.time.timers,
      random: cluster.random,
      logger: { ...silentLogger, info: log, warn: log },
      connectionOf: (context) => context.connection,
      callerOf: (context) => context.caller,
      onFailedLogin: (method) => cluster.failedLogins.push(method),
      ...deps,
    });
  }

  catchUp() {
    const { history } = this.#cluster;
    while (this.image.version < history.length) this.image.apply(this.image.version + 1, history[this.image.version]);
  }

  /** Authenticates a call that has this bearer token, or none. */
  callerOf(token, connection = connectionFrom('10.0.0.1')) {
    return this.logins.authenticate({ header: () => token && `Bearer ${token}`, connection });
  }

  async call(
    name,
    request = {},
    { caller = undefined, host = '10.0.0.1', signal = new AbortController().signal } = {},
  ) {
    const { input, output } = AuthService.method[name];
    const context = { caller, connection: connectionFrom(host), signal };
    return create(output, await this.logins.routes.typed[name](create(input, request), context));
  }

  /** Returns the session token. */
  async scram(name = 'alice', password = 'secret', options = {}) {
    const client = new ScramClient(name, password);
    return tokenOf(await client.login((request) => this.call('authenticate', request, options)));
  }

  /** Returns the session token. */
  async plain(name = 'alice', password = 'secret', options = {}) {
    const request = { mechanism: 'PLAIN', authData: Buffer.from(`\0${name}\0${password}`) };
    return tokenOf(await this.call('authenticate', request, options));
  }
}

export function connectionFrom(host, certificate = {}) {
  return { address: `${host}:50000`, encrypted: true, ...certificate };
}

export function tokenOf({ sessionToken }) {
  return Buffer.from(sessionToken).toString('base64url');
}
