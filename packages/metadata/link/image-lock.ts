/**
 * Makes an image unreadable until it has been loaded (P45). An empty image would claim that the cluster is at the lowest
 * feature level and has no topics, users or ACLs, and clients take those responses as final.
 *
 * The lock replaces the image's prototype. It therefore covers the parts of a node that already hold the image, and any
 * member that the class gains, and an unlocked image has no check left to run.
 */
import { MetadataImage } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';

function refuse(): never {
  const text = 'this node has just started and has no metadata yet: try again';
  throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
}

const locked: object = Object.create(MetadataImage.prototype);
for (const [name, { get }] of Object.entries(Object.getOwnPropertyDescriptors(MetadataImage.prototype))) {
  if (name === 'constructor' || name === 'version') continue;
  Object.defineProperty(locked, name, get === undefined ? { value: refuse } : { get: refuse });
}

/** Makes every member except `version` throw a retriable NOT_AVAILABLE. */
export function lockImage(image: MetadataImage): void {
  Object.setPrototypeOf(image, locked);
}

export function unlockImage(image: MetadataImage): void {
  Object.setPrototypeOf(image, MetadataImage.prototype);
}
