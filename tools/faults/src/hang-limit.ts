/** How long the fault tests wait for an outcome. This only ends a hang, so it must outlast any delay that a busy machine causes. */
export const hangMs = 120_000;
