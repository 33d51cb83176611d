const { NODE_COMPILE_CACHE, NODE_OPTIONS } = process.env;

/** The test runner's variables that shorten the startup of a process, for tests that pass on no others. */
export const startupCaches = { NODE_COMPILE_CACHE, NODE_OPTIONS };
