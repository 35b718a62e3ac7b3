/** The part of a report that shows each standing approval and what ran under it. */

import { shareText } from "#src/audit/approvalBook.ts";
import { type Block, fields, heading, table } from "#src/documents/blocks.ts";
import { actorText } from "../../actorText.ts";
import type { ApprovalRecord } from "../../registers/approvals.ts";
import { dayOf } from "../../registers/deadlines.ts";
import { entriesText, listText, words } from "../../registers/wording.ts";

export function approvalBlocks(approval: ApprovalRecord): Block[] {
	const { id, columns, limits, used, state, ended, jobs } = approval;
	const withDelta = (share: typeof limits) =>
		shareText(share) + (share.delta > 0 ? `, delta ${share.delta}` : "");
	const ending = ended === undefined ? "" : ` on ${dayOf(ended.at)} by ${actorText(ended.by)}`;
	return [
		heading(`Standing approval ${id}`),
		fields(
			["Purpose", approval.purpose],
			[
				"Granted",
				`${dayOf(approval.grantedAt)} by ${actorText(approval.grantedBy)}, until ${approval.until}`,
			],
			["State", words(state) + ending],
			["Submitters", listText(approval.members)],
			["Dataset", approval.dataset ?? "–"],
			["Columns", columns === "all" ? columns : columns.join(", ") || "none"],
			["Techniques", listText(approval.techniques.map(words))],
			["Limit", withDelta(limits)],
			["Used", withDelta(used)],
			["Entries", entriesText(approval.entries)],
		),
		table(
			[
				["Job", 30],
				["Proposed by", 26],
				["State", 16],
				["Share", 28],
			],
			jobs.map(({ job, name, proposedBy, state, share }) => [
				`${name}\n${job.slice(0, 12)}`,
				proposedBy ?? "–",
				state,
				shareText(share),
			]),
			"No job in scope was accepted under it.",
		),
	];
}
