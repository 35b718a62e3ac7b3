/** Where a trial gives up, before it fills the memory. The study then counts as flagged. */
import { AlthingError } from "#crypto/error.ts";

/** The distinct values of one slice, which take 160 MB. */
export const MAX_VALUES = 20_000;
const MAX_PAIRS = 2_000_000;
export const MAX_MATRIX_BYTES = 2 ** 27;

export function unfinished(why: string): AlthingError {
	return new AlthingError("study.trial_unfinished", why);
}

export class TooManyValues extends AlthingError {
	constructor(limit: number) {
		super(
			"study.trial_unfinished",
			`the study and the dataset's other exact jobs have more than ${limit} terms`,
		);
	}
}

/** @throws AlthingError `study.trial_unfinished` if matrices of this size do not fit */
export function requireRoom(sizeBytes: number): void {
	if (sizeBytes > MAX_MATRIX_BYTES) throw unfinished("it would combine too many sums");
}

/** @throws AlthingError `study.trial_unfinished` if so many pairs do not fit */
export function requireRoomForPairs(pairs: number): void {
	if (pairs > MAX_PAIRS) throw unfinished(`it would compare more than ${MAX_PAIRS} pairs of sums`);
}
