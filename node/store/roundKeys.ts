/** Returns a collection's key that sorts a job's records by round, or the job's key prefix if no round is given. */
export function roundKey(jobId: string, round?: number): string {
	return `${jobId}/${round === undefined ? "" : String(round).padStart(7, "0")}`;
}
