/**
 * Decides which inputs pass validation. Every voter computes the same result from the same signed statements.
 *
 * Participant u states <R, y_u> and commits to <R, PRG(b_u)> and to <R, PRG(s_uv)> for each mate v. The 16
 * rows R are derived from all masked inputs and a nonce. Removing the masks leaves e_u = <R, x_u>, which u
 * proves to be short (tasks/normProof.ts). With reputation, u states the projections themselves.
 *
 * This file catches invalid proofs and pairwise masks that contradict a mate's statement. The coordinator
 * catches a false <R, y_u>, and afterUnmasking.ts checks the rest.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { unpackRing } from "#crypto/masking/ringPacking.ts";
import { centredResidue, SIGN_PROJECTIONS, SQUARES_LIMIT } from "#crypto/masking/signProjection.ts";
import type { PeerId } from "../../contract.ts";
import type { Sharing } from "../cohort/cohort.ts";
import {
	type Offence,
	type Offender,
	revealsProjections,
	type ValidationRules,
} from "../configuration/validationRules.ts";
import { boundOfClass } from "../tasks/normProof.ts";
import { runAggregationTask } from "../tasks/tasks.ts";
import type { ValidationStatement, ValidationTranscript } from "../wire/messages.ts";
import { alignmentOf, isPossible, leftOutByReputation, projectionsOf } from "./reputation.ts";
import { signsTask } from "./tasks.ts";
import { basisOf, commitmentOf, matesOf, statedMask, type ValidationScope } from "./transcript.ts";

export interface Evaluation {
	/** The sorted members whose inputs may be summed. */
	readonly passed: readonly PeerId[];
	readonly offenders: readonly Offender[];
	/** Pairs with contradictory statements whose seed has not been revealed. */
	readonly disputes: readonly (readonly [PeerId, PeerId])[];
	/** With reputation: e_u by author. */
	readonly projections: ReadonlyMap<PeerId, Int32Array>;
	/** L2 norms by author, estimated or proven. */
	readonly norms: ReadonlyMap<PeerId, number>;
	/** With reputation: the alignment of each input within the bound. */
	readonly alignments: ReadonlyMap<PeerId, number>;
	/** With reputation: the sorted members excluded only because of it. */
	readonly leftOut: readonly PeerId[];
}

/** Evaluates a well-formed transcript whose proofs have been verified. */
export function evaluate(scope: ValidationScope, screening: ValidationTranscript): Evaluation {
	const { sharing, rules } = scope;
	const { statements, edges, leftOut } = screening;
	const basis = basisOf(commitmentOf(sharing, screening));
	const stated = new Map(statements.map((statement) => [statement.author, statement]));
	const offences = new Map<PeerId, Offence>();
	const norms = new Map<PeerId, number>();
	const projections = new Map<PeerId, Int32Array>();
	const unchecked: PeerId[] = [];
	for (const statement of statements) {
		const { author } = statement;
		if (!revealsProjections(rules)) {
			const holds = scope.norms.hold(statement);
			if (holds === undefined) unchecked.push(author);
			else if (!holds) offences.set(author, "too_long");
			norms.set(author, boundOfClass(rules.normBound, statement.lengthClass ?? 0));
			continue;
		}
		const projected = inputProjections(scope, statement);
		projections.set(author, projected);
		if (exceedsBound(projected, rules)) offences.set(author, "too_long");
		norms.set(author, Math.sqrt(squaresOf(projected) / (SIGN_PROJECTIONS / 2)));
	}
	const disputes: [PeerId, PeerId][] = [];
	for (const [low, high] of contradictions(sharing, stated)) {
		// A proven liar's other claims about masks are not evidence against anyone.
		if (offences.get(low) === "wrong_mask" || offences.get(high) === "wrong_mask") continue;
		const edge = edges.find((one) => one.low === low && one.high === high);
		const result = edge && runAggregationTask(signsTask(scope, basis, [], [edge.seed]));
		const truth = result?.kind === "signs" ? result.keys[0] : undefined;
		if (truth === undefined) {
			disputes.push([low, high]);
			continue;
		}
		for (const [end, mate] of [
			[low, high],
			[high, low],
		] as const) {
			const claim = statedMask(sharing, stated.get(end) as ValidationStatement, mate);
			if (claim !== undefined && !equalBytes(claim, truth)) offences.set(end, "wrong_mask");
		}
	}
	const open = disputes.filter(
		([low, high]) => !liedAboutMasks(offences, low) && !liedAboutMasks(offences, high),
	);
	const doubted = new Set(open.flat());
	const out = new Set([...offences.keys(), ...doubted, ...unchecked, ...leftOut]);
	const kept = [...stated.keys()].filter((peer) => !out.has(peer)).sort();
	const alignments = new Map<PeerId, number>();
	for (const peer of kept) {
		const projected = projections.get(peer);
		const alignment = projected && alignmentOf(projected, rules);
		if (alignment !== undefined) alignments.set(peer, alignment);
	}
	const reputed = leftOutByReputation(scope.members, rules, kept, alignments, offences.size);
	return {
		passed: kept.filter((peer) => !reputed.includes(peer)),
		alignments,
		leftOut: reputed,
		offenders: sortedOffenders(offences),
		disputes: open,
		projections,
		norms,
	};
}

/** Whether a statement would convict its author as too long. */
export function showsTooLong(scope: ValidationScope, statement: ValidationStatement): boolean {
	const { rules } = scope;
	if (!revealsProjections(rules)) return statement.proof?.length === 0;
	return exceedsBound(inputProjections(scope, statement), rules);
}

function exceedsBound(projections: Int32Array, rules: ValidationRules): boolean {
	const limit = SQUARES_LIMIT * rules.normBound * rules.normBound;
	return squaresOf(projections) > limit || !isPossible(projections, rules);
}

/** Returns the edges whose two ends report different masks, in order. */
function contradictions(
	sharing: Sharing,
	stated: ReadonlyMap<PeerId, ValidationStatement>,
): (readonly [PeerId, PeerId])[] {
	const found: (readonly [PeerId, PeerId])[] = [];
	for (const low of [...stated.keys()].sort()) {
		for (const [high, place] of matesOf(sharing, low)) {
			const other = low < high ? stated.get(high) : undefined;
			if (other === undefined) continue;
			const own = (stated.get(low) as ValidationStatement).mates[place] as Uint8Array;
			const theirs = statedMask(sharing, other, low);
			if (theirs === undefined || !equalBytes(own, theirs)) found.push([low, high]);
		}
	}
	return found;
}

/** Returns e_u = <R, x_u> by removing the stated masks from the stated input. */
function inputProjections(
	{ sharing, modulusBits, rules }: ValidationScope,
	statement: ValidationStatement,
): Int32Array {
	const count = projectionsOf(rules);
	const { author, input, self, mates } = statement;
	const values = unpackRing(input, modulusBits, count);
	const take = (packed: Uint8Array, sign: 1 | -1) => {
		for (const [k, value] of unpackRing(packed, modulusBits, count).entries())
			values[k] = (values[k] as number) + sign * value;
	};
	take(self, -1);
	// The author added the mask if it sorts before the mate, and subtracted it otherwise.
	for (const [mate, place] of matesOf(sharing, author))
		take(mates[place] as Uint8Array, author < mate ? -1 : 1);
	return Int32Array.from(values, (value) => centredResidue(value, modulusBits));
}

function squaresOf(projections: Int32Array): number {
	return projections.subarray(0, SIGN_PROJECTIONS).reduce((sum, value) => sum + value * value, 0);
}

function liedAboutMasks(offences: ReadonlyMap<PeerId, Offence>, peer: PeerId): boolean {
	return offences.get(peer) === "wrong_mask";
}

export function sortedOffenders(offences: ReadonlyMap<PeerId, Offence>): Offender[] {
	return [...offences]
		.map(([peer, offence]) => ({ peer, offence }))
		.sort((a, b) => (a.peer < b.peer ? -1 : 1));
}
