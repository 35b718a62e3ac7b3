/** Renders the participants that were selected for the last rounds of a job with client selection. */
import { distinctName } from "#src/audit/memberNames.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { Output } from "../common/output.ts";
import { peoplesRound, table } from "../common/text.ts";

/** The number of rounds to show. `--json` has all of them. */
const LAST_ROUNDS = 10;

/** Returns no blocks for a job without selection or without a finished round. */
export function selectionText(job: JobDetail, out: Output): string[] {
	if (job.spec.selection === undefined || job.history.length === 0) return [];
	const organizations = new Map(
		job.participants.map(({ peer }) => [peer, distinctName(job.participants, peer)]),
	);
	const names = (peers: readonly string[]) => peers.map((peer) => organizations.get(peer) ?? peer).join(", ");
	const rows = job.history.slice(-LAST_ROUNDS).map(({ round, cohort, survivors }) => {
		const missing = cohort.filter((peer) => !survivors.includes(peer));
		return [peoplesRound({ round }), names(cohort), missing.length === 0 ? undefined : names(missing)];
	});
	return [table(["ROUND", "ASKED", "NOT IN THE SUM"], rows, "", out.colors.bold)];
}
