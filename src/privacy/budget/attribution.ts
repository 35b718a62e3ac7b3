/**
 * How the ledger records what a restored node does not know about its missed jobs: whose records a job read, and which
 * access token submitted it. Until a person says so, the job counts against every budget that it may belong to.
 *
 * These marks are values of the `register` and `submit` records.
 */

/** The train/test split of a name whose records nobody has identified. */
export const UNKNOWN_SPLIT = "missed";

/** The train/test split of such a name once a person has named its account, and until its records are added. */
export const ATTRIBUTED_SPLIT = "attributed";

/** The train/test split of a {@link markMovedJob} mark. */
export const MOVED_SPLIT = "moved";

/** Stands for the token of a missed job that this organization submitted. It is not a valid token name. */
export const UNKNOWN_TOKEN = "missed/token";

export const INCLUDES_UNATTRIBUTED =
	"The spending includes jobs that have not been attributed since a restore. `althing budget missed` lists them";

/** Spending that may belong to any dataset's account. */
export interface Unattributed {
	/** The registration that marks it. */
	readonly mark: string;
	/** The dataset's name in the missed jobs. */
	readonly dataset: string;
	/** The account that holds its charges meanwhile. */
	readonly account: string;
	/** Set if the account is the name's own, and only this job may have read other records under the name. */
	readonly jobId?: string;
}

/** Returns the mark of one job that may have read other records than its dataset's name has here. */
export function markJob(dataset: string, jobId: string): string {
	return `${dataset}/${jobId}`;
}

/**
 * Returns the mark of a job with exact results whose records have moved to an account. A job can have several, because
 * its dataset's name may be used again.
 * @param mark the job's {@link markJob}
 */
export function markMovedJob(mark: string, account: string): string {
	return `${mark}/${account}`;
}

/** Returns the dataset and the job of a mark. A dataset's name has no slash, and is its own mark. */
export function splitMark(mark: string): Pick<Unattributed, "dataset" | "jobId"> {
	const [dataset = mark, jobId] = mark.split("/");
	return { dataset, ...(jobId !== undefined && { jobId }) };
}

/** Returns a split of the job's own, so that its loss adds to all others. A record may have changed its partition. */
export function splitOfMissedJob(jobId: string): string {
	return `${UNKNOWN_SPLIT}/${jobId}`;
}

/** Returns the ID of a missed charge's copy in another account or delivery. */
export function nameCopy(chargeId: string, destination: string): string {
	return `${chargeId}/${destination}`;
}

/**
 * Whether a restored node made this charge for a job that ran after its backup. It has no records of that job's rounds,
 * and the charge pays for none that it has.
 */
export function isMissed({
	jobId,
	chargeId,
}: {
	readonly jobId: string;
	readonly chargeId: string;
}): boolean {
	return chargeId.startsWith(missedChargeId(jobId, ""));
}

/** Returns the {@link nameCopy} destination of a charge whose records have moved to another account. */
export function nameMove(destination: string): string {
	return `${MOVED_SPLIT}/${destination}`;
}

/** Returns the ID that a charge had before its records first moved. */
export function stripMoves(chargeId: string): string {
	return chargeId.split(`/${nameMove("")}`)[0]!;
}

/** Whether a charge is a copy that followed its records from another account. Only the original pays for a round. */
export function isMoved({ chargeId }: { readonly chargeId: string }): boolean {
	return chargeId.includes(`/${nameMove("")}`);
}

export function missedChargeId(jobId: string, part: string): string {
	return `${jobId}/missed/${part}`;
}
