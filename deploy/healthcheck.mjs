// Exits with 0 if the service's ops listener reports that it is in service. Prefer healthcheck.sh, which costs far less CPU time.
const port = process.argv[2];
const response = await fetch(`http://127.0.0.1:${port}/healthz`, { signal: AbortSignal.timeout(2000) }).catch(
  (error) => {
    console.error(`no answer on port ${port}: ${error.message}`);
    process.exit(1);
  },
);
if (!response.ok) {
  console.error(`not ready: ${await response.text()}`);
  process.exit(1);
}
