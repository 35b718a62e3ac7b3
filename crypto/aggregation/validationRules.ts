/** The rules of input validation for one round (protocols/aggregation/inputValidation). */

export interface ValidationRules {
	/** The number of leading coordinates that the bound applies to. */
	readonly coordinates: number;
	/** The maximum L2 norm of an honest input over these coordinates, in ring units, including rounding. */
	readonly normBound: number;
	/**
	 * Whether each input is differentially private on its own. If not, projections may be revealed only for
	 * inputs with enough coordinates (crypto/aggregation/leakageBound.ts).
	 */
	readonly privateInputs?: boolean | undefined;
	/** Set when noise protects only the sum, so that not even a length class may be revealed. */
	readonly hidesLengths?: boolean | undefined;
	/**
	 * Set when the projections of an honest input would wrap the ring. They are then taken mod 2^32, and compared with the
	 * unmasked sum instead of the masked inputs.
	 */
	readonly isNarrow?: boolean | undefined;
	/** Also excludes inputs whose alignment with earlier sums is persistently too low or too high. */
	readonly reputation?: ReputationRules | undefined;
}

interface ReputationRules {
	/** f: the maximum number of inputs to exclude. */
	readonly attackers: number;
	/** One score per member of the electorate, in order. */
	readonly scores: Float64Array;
	/** One standing per member. Absent in a job's first rounds. */
	readonly standings?: Float64Array | undefined;
	/**
	 * The direction of the last certified aggregate, scaled to `DIRECTION_LENGTH`. Absent until there is
	 * one.
	 */
	readonly direction?: Float64Array | undefined;
}
