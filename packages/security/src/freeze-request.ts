/** Freezes a request that has been authorized, so that a handler which tries to widen it fails instead. */

/**
 * Freezes the request in place, with all its lists, sets and nested objects. Bytes cannot be frozen, and are not visited, so
 * the cost does not depend on the size of any records.
 */
export function freezeRequest<Request>(request: Request): Readonly<Request> {
  if (typeof request !== 'object' || request === null || ArrayBuffer.isView(request)) return request;
  // Freezing a set does not protect its members.
  if (request instanceof Set) Object.defineProperties(request, setChangesRefused);
  for (const value of Object.values(request)) freezeRequest(value);
  return Object.freeze(request);
}

const setChangesRefused = { add: { value: refuse }, delete: { value: refuse }, clear: { value: refuse } };

function refuse(): never {
  throw new TypeError('a request cannot be changed after it has been admitted');
}
