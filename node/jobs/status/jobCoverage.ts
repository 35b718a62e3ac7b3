/** Finds whose records a job's result covers, from the certified participants and rounds. It reads no record. */

import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Coverage, CoveredMember } from "#src/jobs/results/coverage.ts";
import type { JobTraits } from "#src/jobs/traits.ts";
import type { JobDetail, RoundView } from "../../api/jobs/jobs.ts";

type Round = Pick<RoundView, "round" | "survivors" | "excluded" | "leftOut">;

export interface JobCourse {
	/** The members of the job's charter version, with their answers. */
	readonly members: JobDetail["participants"];
	/** The certified participants, including later joiners. */
	readonly participants: readonly PeerId[];
	/** Those that the job started with. */
	readonly firstParticipants: readonly PeerId[];
	readonly history: readonly Round[];
	readonly finalEvaluation?: Round | undefined;
}

type Traits = Pick<JobTraits, "sums" | "selection" | "fixedSet" | "localMetrics" | "bringsRecords">;

export function coverageOf(traits: Traits, course: JobCourse): Coverage {
	const { members, participants, firstParticipants, history, finalEvaluation } = course;
	const rounds = contributionsOf(traits, course);
	// A node that was away fetches the certified model, but not the rounds that led to it.
	const hasGaps = history.length === 0 || history.length <= history.at(-1)!.round;
	// Such jobs use only some participants in each round.
	const takesTurns = traits.selection !== undefined || traits.sums === "buffered";
	const excluded = new Set(history.flatMap((round) => round.excluded ?? []));
	const tested = takesTurns || traits.sums === "none" ? [] : (finalEvaluation?.survivors ?? []);

	function extentOf({
		peer,
		decision,
	}: JobCourse["members"][number]): Omit<CoveredMember, "peer" | "organization"> {
		if (traits.bringsRecords?.(peer) === false) return { extent: "not_asked" };
		if (!participants.includes(peer)) return { extent: "none", gap: ABSENCES[decision] };

		const sent = rounds.filter(({ survivors }) => survivors.has(peer));
		const used = sent.filter(({ leftOut }) => !leftOut.has(peer)).length;
		const gap = excluded.has(peer) ? "excluded" : undefined;
		if (used === 0)
			return { extent: "none", gap: gap ?? (takesTurns || sent.length > 0 ? "not_selected" : "dropped_out") };

		const counted = used < rounds.length && { rounds: used };
		const hasMissed = sent.length < rounds.length;
		if (gap !== undefined) return { extent: "part", gap, ...counted };
		if (!firstParticipants.includes(peer) && (hasMissed || hasGaps))
			return { extent: "part", gap: "joined_late", ...counted };
		if (hasMissed && !takesTurns) return { extent: "part", gap: "missed_rounds", ...counted };
		if (tested.length > 0 && !tested.includes(peer))
			return { extent: "part", gap: "missed_evaluation", ...counted };
		return { extent: "whole", ...counted };
	}

	const isPartlySeen = traits.localMetrics || (hasGaps && traits.sums !== "none" && !traits.fixedSet);
	return {
		members: members.map((member) => ({
			peer: member.peer,
			organization: member.organization,
			...extentOf(member),
		})),
		rounds: rounds.length,
		...(isPartlySeen && { isPartlySeen: true }),
	};
}

/** Why a member is no participant, by its answer. An undecided member may also have been offline. */
const ABSENCES = { pending: "undecided", rejected: "refused", accepted: "accepted_late" } as const;

/** Returns who contributed to each round that was not void. */
function contributionsOf({ sums, localMetrics }: Traits, { participants, history }: JobCourse) {
	const everyone = { survivors: new Set(participants), leftOut: new Set<PeerId>() };
	if (history.length === 0) return [everyone];
	return history
		.filter(({ survivors }) => survivors.length > 0)
		.map(({ survivors, leftOut }) => {
			// Gossip rounds list only neighbors. A computation that needs every party lists only this node, once its
			// rounds are rebuilt from the journal.
			const listsAll = !localMetrics && (sums !== "none" || survivors.length > 1);
			return listsAll ? { survivors: new Set(survivors), leftOut: new Set(leftOut) } : everyone;
		});
}
