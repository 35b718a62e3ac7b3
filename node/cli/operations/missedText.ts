/** What a restored node has learned of the time after its backup, as text. */

import { quoteForShell } from "#src/shell.ts";
import type { MissedJob, RecoveryView } from "../../api/data/recovery.ts";
import { listIncompleteReports } from "../../recovery/reportGaps.ts";
import { describeJob, explainUnattributed } from "../../recovery/unattributedText.ts";
import type { Output } from "../common/output.ts";
import { printable, shortId, table, timeText } from "../common/text.ts";

const NO_SUCCESSOR =
	"This node has no reports of missed jobs. The other members send such reports only after a node has been restored from a backup and has rejoined its federation.";

export const NEW_BACKUP =
	"Make a new backup now, because an earlier backup cannot be used to rejoin the federation a second time.";

/** Returns who has reported, and what was charged. */
export function missedText(view: RecoveryView, { colors }: Pick<Output, "colors">): string {
	const { stage, request, takenAt = "", members, jobs } = view;
	const withUnattributed = (...parts: string[]) =>
		[...parts, unattributedText(view)].filter(Boolean).join("\n\n");
	if (stage === "none") return withUnattributed(NO_SUCCESSOR);
	if (request !== undefined)
		return withUnattributed(printable(`No member has reported: ${request.detail}. ${request.remedy}`));

	const silent = stage === "collected" ? "not reported" : "not reported yet";
	const reports = members.map(({ organization, reported, remark }) =>
		[`${organization} has ${reported ? "reported" : silent}.`, remark].filter(Boolean).join(" "),
	);
	const rows = jobs.map((job) => [shortId(job.id), job.name, job.dataset, costText(job)]);
	const problems = jobs.flatMap(({ id, problem }) =>
		problem ? `Job ${shortId(id)} is not charged yet. ${problem}` : [],
	);
	return withUnattributed(
		reports.map(printable).join("\n"),
		`Jobs after the backup of ${timeText(takenAt)}:\n${table(["JOB", "NAME", "DATASET", "CHARGED"], rows, "None was reported.", colors.bold)}`,
		problems.map(printable).join("\n"),
	);
}

/** Returns the spending that nobody has attributed, with the commands that do. It is empty if there is none. */
export function unattributedText(view: RecoveryView): string {
	const paragraphs = explainUnattributed(view).map(({ finding, jobs, remedy }) => [
		finding,
		...jobs.map((job) => `  - ${describeJob(job)}`),
		...remedy.flatMap(({ condition, command }) => [`${condition}, run:`, `  ${command}`]),
	]);
	return paragraphs.map((lines) => lines.map(printable).join("\n")).join("\n\n");
}

/** Returns what a person must do and know before lifting the restore's freeze. */
export function beforeUnfreezingText(view: RecoveryView): string {
	const { schemas } = view;
	const incomplete = listIncompleteReports(view);
	return [
		"The node cannot find out what else happened after the backup. Before you unfreeze the budgets:",
		"  - Redo every data delivery, erasure, dataset removal, budget freeze, limit reduction and change to node.yaml that you made after the backup.",
		"  - Lower the limits by what your own jobs, trainings and queries have spent since the backup (althing budget set).",
		"  - Compare the list with your own records, because a member can withhold a job.",
		...(incomplete.length === 0
			? []
			: [
					`  - Lower the limits by the cost of the jobs that ${printable(incomplete.join(", "))} cannot report. This node does not know that cost, and does not charge it.`,
				]),
		...(schemas.length === 0
			? []
			: [`Unfreezing publishes these schemas again: ${printable(schemas.join(", "))}.`]),
	].join("\n");
}

export function unfreezeCommands(frozen: readonly string[], needsForce = false): string {
	const flag = needsForce ? " --force" : "";
	return frozen.map((account) => `althing budget unfreeze ${quoteForShell(account)}${flag}`).join("; ");
}

/** Returns {@link missedText} with the next step, if one is due. */
export function catchUpText(view: RecoveryView, out: Pick<Output, "colors">): string {
	const text = missedText(view, out);
	if (view.stage !== "collected" || view.frozen.length === 0) return text;
	return `${text}\n\n${beforeUnfreezingText(view)}\n\nNo job reads your records until you run: ${unfreezeCommands(view.frozen, listIncompleteReports(view).length > 0)}\n${NEW_BACKUP}`;
}

function costText({ epsilon, delta, begunBeforeBackup, exact, keysQueried, charged }: MissedJob): string {
	if (!charged) return "not yet";

	const parts = [
		epsilon !== undefined && `${begunBeforeBackup ? "the rest of " : ""}epsilon ${epsilon} at delta ${delta}`,
		exact && "an exact result",
		keysQueried && `${keysQueried} keys`,
	];
	return parts.filter(Boolean).join(", ") || "nothing";
}
