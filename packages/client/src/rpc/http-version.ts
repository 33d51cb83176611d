/**
 * Finds out whether a browser reaches an origin over HTTP/1.1. Without TLS it always does. With TLS that depends on the proxy,
 * so this reads the protocol of completed requests (https://w3c.github.io/resource-timing/#dom-performanceresourcetiming-nexthopprotocol).
 * For another origin, that needs the header Timing-Allow-Origin.
 */

/** Returns a function that reports whether the latest request with a known protocol used HTTP/1.1. */
export function watchHttp1(origin: string): () => boolean {
  if (origin.startsWith('http:')) return () => true;
  if (typeof PerformanceObserver === 'undefined') return () => false;
  let isHttp1 = false;
  const note = (entries: readonly PerformanceEntry[]): void => {
    for (const { name, nextHopProtocol } of entries as readonly PerformanceResourceTiming[]) {
      const isCall = name.startsWith(`${origin}/`) && /\/(rustmq|fleetmq\.v1)\./.test(name);
      if (isCall && nextHopProtocol) isHttp1 = nextHopProtocol.startsWith('http/1');
    }
  };
  // Unlike the page's own buffer of entries, an observer never fills up.
  const observer = new PerformanceObserver((list) => note(list.getEntries()));
  observer.observe({ type: 'resource' });
  return () => {
    note(observer.takeRecords());
    return isHttp1;
  };
}
