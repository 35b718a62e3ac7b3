/** What `althing doctor` says after a succession, at the restored node and at the others. */
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import type { RecoveryView } from "../api/data/recovery.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import type { StandingApprovals } from "../approvals/standingApprovals.ts";
import { whatIsMissing } from "./confirmedBudgets.ts";
import { listIncompleteReports } from "./reportGaps.ts";
import { describeJob, explainUnattributed } from "./unattributedText.ts";

type Check = DoctorReport["checks"][number];

export function recoveryChecks(view: RecoveryView): Check[] {
	const unattributed = explainUnattributed(view).map(
		({ finding, jobs, remedy }): Check => ({
			name: "unattributed spending",
			state: "warning",
			detail: `${finding} ${jobs.map(describeJob).join("; ")}`,
			remedy: remedy.map(({ condition, command }) => `${condition}, run \`${command}\`.`).join(" "),
		}),
	);
	return [...checkCatchUp(view), ...unattributed];
}

function checkCatchUp(view: RecoveryView): Check[] {
	const { stage, frozen, jobs } = view;
	const warning = (detail: string, remedy: string): Check[] => [
		{ name: "restore", state: "warning", detail, remedy },
	];
	if (stage === "awaiting_seat" || stage === "collecting")
		return warning(whatIsMissing(view), "see what is missing with `althing budget missed`");
	if (frozen.length === 0) return [];

	const unfreeze = `althing budget unfreeze ${frozen[0]}`;
	const ownPart =
		"repeat your own changes since the backup, lower the limits by what your own jobs and queries have spent since";
	if (listIncompleteReports(view).length > 0)
		return warning(
			`${whatIsMissing(view)}, so this node may have spent more than its ledger shows`,
			`see \`althing budget missed\`, ${ownPart} and by the jobs that are missing, and run \`${unfreeze} --force\``,
		);
	return warning(
		`every member has reported, and the missed jobs are charged: ${jobs.length}. The budgets wait for your confirmation`,
		`${ownPart}, and run \`${unfreeze}\``,
	);
}

/** An approval names peer ids, and does not pass to a successor. The warning ends with a later approval that names it. */
export function lapsedApprovalChecks(
	approvals: Pick<StandingApprovals, "book" | "stateOf">,
	ledger: Pick<BudgetLedger, "seatOf">,
): Check[] {
	const active = [...approvals.book.approvals.values()]
		.filter((approval) => approvals.stateOf(approval) === "active")
		.map(({ granted }) => granted);
	return active.flatMap(({ dataset, facts: { id, purpose, members } }) => {
		const others = active.filter((other) => other.dataset === dataset && other.facts.purpose === purpose);
		const named = new Set(others.flatMap(({ facts }) => facts.members.map(({ peer }) => peer)));
		const lapsed = members.filter(({ peer }) => !named.has(ledger.seatOf(peer)));
		if (lapsed.length === 0) return [];

		return {
			name: `standing approval ${id}`,
			state: "warning",
			detail: `no longer covers ${lapsed.map(({ organization }) => organization).join(", ")}, whose node was restored with a new peer id`,
			remedy: "its jobs wait for a person until you grant it an approval again",
		};
	});
}
