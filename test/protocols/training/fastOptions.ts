/** Options that select the variants of a fast round in a simulated job. */
export const SCATTERED = { fast: { isAllowedBy: () => true, minimumScatteredLength: 1 } };

/** The bound is just above the simulation's contributions: 20 coordinates of at most 255,000. */
export const VALIDATED = {
	modulusBits: 32,
	screening: () => ({ coordinates: 20, privateInputs: true, normBound: 255_000 * Math.sqrt(20) }),
} as const;
