/** Summarizes a charter's threat model for operators. */
import { MIN_ADDING } from "#src/techniques/training/selection/cohort.ts";
import { quorum } from "../../decision/index.ts";
import { type Charter, corruptionAt, electorateOf, minimumSurvivorsOf } from "./charter.ts";
import { MAX_MEMBERS, memberLimitOf } from "./rules.ts";
import { listMembersWithRecords } from "./withoutRecords.ts";

/**
 * Returns a sentence that states what the federation is protected against and how to tolerate one more
 * corrupt member.
 */
export function protectionOf(charter: Charter): string {
	return `${guaranteeOf(charter)}; ${remedyOf(charter)}.`;
}

/**
 * The sentence omits the threshold key, which members of an earlier, smaller federation may know
 * (docs/explanation/threshold-cryptography.md).
 */
function guaranteeOf(charter: Charter): string {
	const electorate = electorateOf(charter);
	const { corruption } = electorate;
	const members = electorate.members.length;
	if (corruption === 0)
		return `${sumsOf(charter)}. Otherwise this federation assumes no corrupt member: its charter, key, MPC and PSI are protected against outsiders and against a curious member that follows the protocols, but not against one that cheats or several that collude`;
	const stalled = members - corruption < quorum(electorate) ? "block every decision" : "stall a job";
	return `This federation is protected against up to ${corruptMembers(corruption)} of ${members}, who can submit false data or ${stalled} but cannot forge a decision or break a job's disclosure statement while its other assumptions hold`;
}

/** Jobs on secure sums do better than the charter's f = 0 (node/jobs/admission/sumProtection.ts). */
function sumsOf(charter: Charter): string {
	const members = listMembersWithRecords(charter).length;
	if (members === 2 && charter.rules.sumsOfTwo)
		return "In training, queries and studies, epsilon holds against a partner that cheats, but each learns the other's totals";
	if (minimumSurvivorsOf(charter, MIN_ADDING) < MIN_ADDING)
		return "In training, queries and studies, epsilon holds against one member that cheats, but a sum of two reveals each contribution to the other contributor";
	return "From three members on, training, queries and studies keep contributions secret and epsilon intact against one member that cheats";
}

function remedyOf(charter: Charter): string {
	const wanted = electorateOf(charter).corruption + 1;
	const members = charter.members.length;
	const limit = memberLimitOf(charter.rules);
	const ways: string[] = [];
	let grown = members + 1;
	while (grown <= limit && corruptionAt(charter.rules, grown) < wanted) grown++;
	if (grown <= limit) ways.push(`grow to ${grown} members`);
	// Require more than three times as many members as corrupt ones, so that the corrupt members cannot block
	// decisions.
	const needed = Math.max(members, 3 * wanted + 1);
	if (needed < grown && needed <= limit) {
		const fraction = Math.ceil((1000 * wanted) / needed) / 1000;
		const size = needed > members ? `grow to ${needed} and ` : "";
		ways.push(`${size}amend assumedCorruptFraction to ${fraction}`);
	}
	if (ways.length === 0)
		return 3 * wanted < MAX_MEMBERS
			? "to withstand more, raise maximumMembers"
			: "no federation withstands more";
	return `to withstand ${corruptMembers(wanted)}, ${ways.join(" or ")}`;
}

function corruptMembers(count: number): string {
	return `${count} corrupt member${count === 1 ? "" : "s"}`;
}
