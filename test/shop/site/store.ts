/** The backup's S3 store: SeaweedFS behind a relay that counts uploads, accepts only the current key, and can go offline. */
import { once } from 'node:events';
import { createServer, request as forward } from 'node:http';
import { resolve } from 'node:path';
import { s3Environment, startSeaweed } from '@fleetmq/shared/testing/seaweed';
import { replaceFile } from './replace-file.ts';
import { storePort } from './settings.ts';

const keys = ['first-key', 'second-key'];
const policy = JSON.stringify({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: ['s3:*'], Resource: ['arn:aws:s3:::shop', 'arn:aws:s3:::shop/*'] }],
});

export class Store {
  /** Keys in the environment would take precedence over the file. */
  readonly env = {
    ...s3Environment,
    AWS_ACCESS_KEY_ID: undefined,
    AWS_SECRET_ACCESS_KEY: undefined,
    AWS_SHARED_CREDENTIALS_FILE: resolve('s3.credentials'),
  };
  uploadedBytes = 0;
  /** Relative to `backup.url`. */
  readonly writtenKeys = new Set<string>();
  readonly #relay = createServer((request, response) => this.#forward(request, response));
  #endpoint = '';
  #key = '';

  async start(): Promise<void> {
    const seaweed = await startSeaweed(Object.fromEntries(keys.map((key) => [key, policy])));
    await seaweed.createBucket('shop');
    this.#endpoint = seaweed.endpoint;
    this.rotateKey();
    await this.goOnline();
  }

  async goOnline(): Promise<void> {
    // The run's network is private, and its machines may have namespaces of their own.
    await once(this.#relay.listen(storePort, '0.0.0.0'), 'listening');
  }

  goOffline(): void {
    this.#relay.close();
    this.#relay.closeAllConnections();
  }

  rotateKey(): void {
    this.#key = keys.find((key) => key !== this.#key);
    const profile = `aws_access_key_id = ${this.#key}\naws_secret_access_key = ${s3Environment.AWS_SECRET_ACCESS_KEY}`;
    replaceFile(this.env.AWS_SHARED_CREDENTIALS_FILE, `[default]\n${profile}\n`);
  }

  #forward(request, response): void {
    const { method, url, headers } = request;
    if (!headers.authorization?.includes(`Credential=${this.#key}/`)) {
      response.writeHead(403).end('<Error><Code>InvalidAccessKeyId</Code></Error>');
      return;
    }
    if (method === 'PUT') this.uploadedBytes += Number(headers['content-length']);
    if (method === 'PUT') this.writtenKeys.add(url.replace(/^\/shop\/fleetmq\/|\?.*/g, ''));
    const upstream = forward(this.#endpoint + url, { method, headers }, (answer) => {
      answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    });
    upstream.on('error', () => response.destroy());
    response.on('close', () => upstream.destroy());
    request.pipe(upstream);
  }
}
