/** Preloaded into a server's process, whose clock then runs behind by BEHIND_MS. */
const behindMs = Number(process.env.BEHIND_MS);
const { now } = Date;
Date.now = () => now() - behindMs;
