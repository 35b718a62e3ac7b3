/**
 * How many participants a job's sums have, and how many of them may be corrupt. Noise shares are calibrated
 * for these numbers.
 */
export interface Participation {
	/** n: the number of participants that may contribute to one sum. */
	readonly participants: number;
	/** f: how many contributors to one revealed sum may collude or omit their noise. */
	readonly corruption: number;
	/** The minimum number of contributions in a revealed sum. */
	readonly minimumSurvivors: number;
	/**
	 * Only for a stored job that summed over cohorts: their number. Each cohort's sum was revealed, so `corruption` and
	 * `minimumSurvivors` refer to one cohort.
	 */
	readonly cohorts?: number | undefined;
	/**
	 * The largest public size, in records, that a participant declared with its acceptance (recordCap.ts). Before the
	 * start it is this organization's own. Absent where nothing is declared (see `DECLARED_SIZE`).
	 */
	readonly largestSize?: number | undefined;
	/**
	 * Only for jobs with the trait `fixedSet`: the participants' peer ids, sorted. Before the start these are all members
	 * of the federation.
	 */
	readonly organizations?: readonly string[] | undefined;
	/**
	 * Set for single-organization jobs that started under release 0.1 and keep its noise, which did not cover a
	 * member's own share.
	 */
	readonly uncoveredOwnShare?: true | undefined;
}

/**
 * Returns the maximum number of noise shares in a revealed sum that one observer may know: those of the f
 * colluding participants, or with f = 0 its own, which every participant can subtract.
 */
export function knownShares({ participants, corruption, uncoveredOwnShare }: Participation): number {
	// A single organization sees its own records anyway. Its noise protects them from everyone else.
	if (participants === 1 || uncoveredOwnShare) return corruption;
	return Math.max(1, corruption);
}

/** Returns the fields that go into a plan's hash. The noise scale is hashed separately. */
export function hashedParticipation({ uncoveredOwnShare: _, ...who }: Participation): Participation {
	return who;
}
