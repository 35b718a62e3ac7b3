/** Positive values just beside a limit: beyond the rounding of floats, and far within any wrong limit. */
export const below = (value: number) => value * (1 - 1e-9);
export const above = (value: number) => value * (1 + 1e-9);
