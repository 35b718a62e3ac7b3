/**
 * The checks that are possible only after unmasking: stated masks against the revealed seeds, stated inputs against the
 * masked sum, and the exact norm of the sum.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { packRing, unpackRing } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "../../contract.ts";
import { type Offence, projectionBits, type ValidationOutcome } from "../configuration/validationRules.ts";
import type { ValidationTranscript } from "../wire/messages.ts";
import { type Evaluation, sortedOffenders } from "./evaluation.ts";
import { projectionsOf } from "./reputation.ts";
import { matesOf, statedMask, type ValidationScope } from "./transcript.ts";

/**
 * Projections of the masks that unmasking revealed: survivors' self masks, and their masks with dropped
 * members.
 */
export interface RevealedMasks {
	readonly self: ReadonlyMap<PeerId, Uint8Array>;
	/** Keyed by `${survivor} ${dropped}`. */
	readonly dropped: ReadonlyMap<string, Uint8Array>;
	/** The projections of the masked sum. */
	readonly sum: Uint8Array;
	/** The L2 norm of the unmasked sum's validated coordinates, as centered residues. */
	readonly sumNorm: number;
}

/** Who is in a decided sum, who dropped out of it, and who proposed it. */
interface SummedMembers {
	readonly survivors: readonly PeerId[];
	readonly dropped: readonly PeerId[];
	readonly proposer: PeerId;
}

/** Returns the final outcome of validation, which is identical at every member. */
export function outcomeOf(
	scope: ValidationScope,
	{ survivors, dropped, proposer }: SummedMembers,
	screening: ValidationTranscript,
	evaluation: Evaluation,
	opened: RevealedMasks,
): ValidationOutcome {
	const { sharing, rules } = scope;
	const modulusBits = projectionBits(rules, scope.modulusBits);
	const offences = new Map(evaluation.offenders.map(({ peer, offence }) => [peer, offence]));
	const count = projectionsOf(rules);
	const total = new Uint32Array(count);
	let sound = true;
	const blame = (peer: PeerId, offence: Offence) => {
		offences.set(peer, offence);
		sound = false;
	};
	// A missing mask is still in the sum and makes it unusable, but is not evidence against the survivor.
	const compare = (author: PeerId, offence: Offence, claim?: Uint8Array, truth?: Uint8Array) => {
		if (claim === undefined || truth === undefined) sound = false;
		else if (!equalBytes(claim, truth)) blame(author, offence);
	};
	for (const statement of screening.statements) {
		const { author, self, input } = statement;
		if (!survivors.includes(author)) continue;
		compare(author, "wrong_self_mask", self, opened.self.get(author));
		for (const gone of matesOf(sharing, author).keys()) {
			if (!dropped.includes(gone)) continue;
			const truth = opened.dropped.get(`${author} ${gone}`);
			compare(author, "wrong_mask", statedMask(sharing, statement, gone), truth);
		}
		for (const [k, value] of unpackRing(input, modulusBits, count).entries())
			total[k] = (total[k] as number) + value;
	}
	// The stated projections must add up to the masked sum's. Otherwise the proposer, which held the inputs,
	// let a false statement pass. In a narrow ring it could not have known, and an honest sum may have wrapped.
	if (!equalBytes(packRing(total, modulusBits), opened.sum)) {
		if (rules.isNarrow) sound = false;
		else blame(proposer, "wrong_input");
	}
	// Unlike the projections, this check is exact: it is the triangle inequality.
	if (opened.sumNorm > survivors.length * rules.normBound) sound = false;
	const norms = survivors.map((survivor) => evaluation.norms.get(survivor) ?? 0);
	const { alignments, leftOut } = evaluation;
	return {
		sound,
		offenders: sortedOffenders(offences),
		norms,
		...(rules.reputation === undefined ? {} : { alignments, leftOut }),
	};
}
