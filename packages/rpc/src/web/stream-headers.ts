/**
 * The headers that make proxies pass each part of a streamed response on at once. By default, nginx holds a response back until it
 * fills a buffer, and so does a proxy that compresses it, such as Next.js or Express with `compression`.
 */
export const streamHeaders: Readonly<Record<string, string>> = {
  'cache-control': 'no-store, no-transform',
  'x-accel-buffering': 'no',
};
