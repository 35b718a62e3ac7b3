/**
 * Who passes a screening, worked out by everybody from the same signed statements.
 *
 * u states <R, y_u>, and commits to <R, PRG(b_u)> and <R, PRG(s_uv)> for each of its mates v, for 16 rows R of signs
 * drawn from all masked inputs and a nonce. What is left when the masks are taken off is e_u = <R, x_u>, which u proves
 * to be short (normProof.ts); where numbers are told, it states the projections themselves. Of what u may state falsely,
 * a mate's mask contradicts the mate; its own mask, and masks towards members that drop out, contradict what the
 * certificate opens; its input contradicts the vector that the coordinator holds and, should the coordinator look away,
 * the decided sum. A statement without a proof that holds is its author's own signed confession.
 */
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { isPacked, type ModulusBits, packRing, unpackRing } from "../../../crypto/masking/ringPacking.ts";
import { centredResidue, SIGN_PROJECTIONS, SQUARES_LIMIT } from "../../../crypto/masking/signProjection.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { ELEMENT_BYTES } from "../../../crypto/primitives/ristretto255.ts";
import { SHORT_VECTOR_PROOF_BYTES } from "../../../crypto/proofs/shortVectorProof.ts";
import type { PeerId } from "../../contract.ts";
import { maskMates, type Sharing } from "../cohort/cohort.ts";
import { droppedOf, survivorsOf } from "../proposal.ts";
import { boundOfClass } from "../tasks/normProof.ts";
import { type AggregationTask, runAggregationTask } from "../tasks/tasks.ts";
import { isEdgeSeed } from "../unmasking/secrets.ts";
import type { Proposal, Screening, ScreenStatement } from "../wire/messages.ts";
import { canonical, isAuthentic } from "../wire/statements.ts";
import {
	lengthClassesOf,
	type Offence,
	type Offender,
	type ScreeningOutcome,
	type ScreeningRules,
	tellsProjections,
} from "./outcome.ts";
import type { CheckedNorms } from "./proofCache.ts";
import { alignmentOf, isPossible, leftOutByReputation, projectionsOf } from "./reputation.ts";

const DOMAIN = "althing/screening/1";

/** Whom each member of U2 is masked against, and in which place it states the mask. */
const graphs = new WeakMap<Sharing, ReadonlyMap<PeerId, ReadonlyMap<PeerId, number>>>();

function matesOf(sharing: Sharing, member: PeerId): ReadonlyMap<PeerId, number> {
	let graph = graphs.get(sharing);
	if (graph === undefined) {
		graph = new Map(
			sharing.cohort.map((u) => [u, new Map(maskMates(sharing, u).map((mate, place) => [mate, place]))]),
		);
		graphs.set(sharing, graph);
	}
	return graph.get(member) ?? new Map();
}

/**
 * The hash that the projections are drawn from. It binds every masked input, and the nonce that the coordinator drew
 * when they were fixed: without it, the last member to send could try inputs until it gets rows that suit it.
 */
export function commitmentOf(
	sharing: Sharing,
	{ metas, nonce }: Pick<Screening, "metas" | "nonce">,
): Uint8Array {
	return hashFields(
		`${DOMAIN}/commitment`,
		sharing.roster.sid,
		sharing.shareSetHash,
		...metas.map((meta) => canonical(meta)),
		...(nonce === undefined ? [] : [nonce]),
	);
}

/** The public rows that everybody's statement is about. */
export interface Basis {
	/** What they are drawn from; statements name it. */
	readonly hash: Uint8Array;
	readonly seed: Uint8Array;
}

/** The rows of a screening. */
export function basisOf(commitment: Uint8Array): Basis {
	return { hash: commitment, seed: hashFields(`${DOMAIN}/signs`, commitment) };
}

/** The work of projecting vectors, and the masks that keys expand to, on a basis. */
export function signsTask(
	{ rules, length, modulusBits }: Bench,
	{ seed, hash }: Basis,
	vectors: readonly Uint8Array[],
	keys: readonly Uint8Array[],
): Extract<AggregationTask, { kind: "signs" }> {
	return {
		kind: "signs",
		seed,
		direction: rules.reputation?.direction && {
			seed: hashFields(`${DOMAIN}/direction`, hash),
			values: rules.reputation.direction,
		},
		coordinates: rules.coordinates,
		vectors,
		keys,
		...(tellsProjections(rules) ? {} : { committedOver: hash }),
		length,
		modulusBits,
	};
}

/** The work of stating the projections of a masked input with a proof of its norm. @param masks the self mask, then the mates' */
export function proofTask(
	{ sharing, rules, length, modulusBits }: Bench,
	{ seed, hash }: Basis,
	author: PeerId,
	packed: Uint8Array,
	keys: readonly Uint8Array[],
): AggregationTask {
	const signs = maskSigns(sharing, author);
	return {
		kind: "proveNorm",
		author,
		basis: hash,
		normBound: rules.normBound,
		lengthClasses: lengthClassesOf(rules),
		seed,
		coordinates: rules.coordinates,
		packed,
		masks: keys.map((key, i) => ({ key, sign: signs[i] as 1 | -1 })),
		length,
		modulusBits,
	};
}

/** The work of checking the proofs in statements. */
export function verificationTask(
	{ sharing, rules, length, modulusBits }: Bench,
	statements: readonly ScreenStatement[],
): AggregationTask {
	const { normBound } = rules;
	return {
		kind: "verifyNorms",
		normBound,
		statements: statements.map(
			({ author, commitment: basis, input, self, mates, lengthClass = 0, proof }) => {
				const signs = maskSigns(sharing, author);
				const masks = [self, ...mates].map((one, i) => ({ commitment: one, sign: signs[i] as 1 | -1 }));
				return { author, basis, input, masks, lengthClass, proof: proof ?? new Uint8Array() };
			},
		),
		length,
		modulusBits,
	};
}

/** Whether an author added its self mask, and each mate's, to its input, or took it away. */
function maskSigns(sharing: Sharing, author: PeerId): (1 | -1)[] {
	return [1, ...Array.from(matesOf(sharing, author).keys(), (mate) => (author < mate ? 1 : -1))];
}

export function screeningHash(screening: Screening): Uint8Array {
	return hashFields(`${DOMAIN}/screening`, canonical(screening));
}

/** What one session's screening is judged by. */
export interface Bench {
	readonly sharing: Sharing;
	readonly rules: ScreeningRules;
	/** Everybody who votes; a reputation has a score of each. */
	readonly members: readonly PeerId[];
	readonly length: number;
	readonly modulusBits: ModulusBits;
	/** Whose proofs hold, where no projections are told. */
	readonly norms: CheckedNorms;
}

/** Checks the metas that a screening is about; returns what is wrong, or undefined. */
export function metasFlaw(
	{ roster, cohort, shareSetHash }: Sharing,
	metas: Screening["metas"],
): string | undefined {
	for (const [i, meta] of metas.entries()) {
		if (i > 0 && (metas[i - 1] as { author: PeerId }).author >= meta.author)
			return "its inputs are not sorted";
		if (!cohort.includes(meta.author)) return `${meta.author} has no place in it`;
		if (!equalBytes(meta.sid, roster.sid) || !equalBytes(meta.shareSetHash, shareSetHash))
			return `the input of ${meta.author} was made for another session or share set`;
		if (!isAuthentic(meta)) return `the input of ${meta.author} is not signed by it`;
	}
	return undefined;
}

/** Checks a statement by itself; returns what is wrong, or undefined. */
export function statementFlaw(
	{ sharing, modulusBits, rules }: Pick<Bench, "sharing" | "modulusBits" | "rules">,
	basis: Uint8Array,
	statement: ScreenStatement,
): string | undefined {
	const { author, input, self, mates, lengthClass, proof } = statement;
	if (!equalBytes(statement.sid, sharing.roster.sid)) return "it belongs to another session";
	if (!equalBytes(statement.commitment, basis)) return "it is about other inputs";
	const told = tellsProjections(rules);
	const packed = (bytes: Uint8Array) => isPacked(bytes, modulusBits, projectionsOf(rules));
	const sound = told ? packed : ({ length }: Uint8Array) => length === ELEMENT_BYTES;
	const expected = matesOf(sharing, author).size;
	if (mates.length !== expected || !packed(input) || ![self, ...mates].every(sound))
		return "it has a wrong size";
	if (told !== (proof === undefined) || told !== (lengthClass === undefined))
		return told ? "it has a proof that nobody asked for" : "it has no proof";
	if (lengthClass !== undefined && lengthClass >= lengthClassesOf(rules))
		return "its proof is for another bound";
	if (proof !== undefined && ![0, SHORT_VECTOR_PROOF_BYTES].includes(proof.length))
		return "its proof has a wrong size";
	if (!isAuthentic(statement)) return "it is not signed by its author";
	return undefined;
}

/** Checks the form of a screening: what any coordinator can and must get right. Returns what is wrong, or undefined. */
export function screeningFlaw(bench: Bench, screening: Screening): string | undefined {
	const { sharing } = bench;
	const { metas, statements, edges } = screening;
	const flaw = metasFlaw(sharing, metas);
	if (flaw !== undefined) return flaw;
	const basis = basisOf(commitmentOf(sharing, screening));
	for (const [i, statement] of statements.entries()) {
		if (i > 0 && (statements[i - 1] as ScreenStatement).author >= statement.author)
			return "its statements are not sorted";
		if (!metas.some(({ author }) => author === statement.author))
			return `${statement.author} states something about no input`;
		const wrong = statementFlaw(bench, basis.hash, statement);
		if (wrong !== undefined) return `the statement of ${statement.author} is refused: ${wrong}`;
	}
	const wrongEdge = edges.find(({ low, high, seed }) => low >= high || !isEdgeSeed(sharing, low, high, seed));
	return wrongEdge === undefined
		? undefined
		: `the seed between ${wrongEdge.low} and ${wrongEdge.high} is not the tagged one`;
}

export interface Verdict {
	/** Sorted; who may be in the sum. */
	readonly passed: readonly PeerId[];
	readonly offenders: readonly Offender[];
	/** Pairs that contradict each other without an opened seed. */
	readonly disputes: readonly (readonly [PeerId, PeerId])[];
	/** e_u by author, where it is told. */
	readonly projections: ReadonlyMap<PeerId, Int32Array>;
	/** L2 norms by author, estimated or proven. */
	readonly norms: ReadonlyMap<PeerId, number>;
	/** With a reputation: agreement of those within the bound. */
	readonly alignments: ReadonlyMap<PeerId, number>;
	/** With a reputation: sorted; who would have passed without it. */
	readonly leftOut: readonly PeerId[];
}

/** The verdict on a screening whose form and proofs were checked. */
export function judge(bench: Bench, screening: Screening): Verdict {
	const { sharing, rules } = bench;
	const { statements, edges, leftOut } = screening;
	const basis = basisOf(commitmentOf(sharing, screening));
	const stated = new Map(statements.map((statement) => [statement.author, statement]));
	const offences = new Map<PeerId, Offence>();
	const norms = new Map<PeerId, number>();
	const projections = new Map<PeerId, Int32Array>();
	const unchecked: PeerId[] = [];
	for (const statement of statements) {
		const { author } = statement;
		if (!tellsProjections(rules)) {
			const holds = bench.norms.hold(statement);
			if (holds === undefined) unchecked.push(author);
			else if (!holds) offences.set(author, "too_long");
			norms.set(author, boundOfClass(rules.normBound, statement.lengthClass ?? 0));
			continue;
		}
		const projected = inputProjections(bench, statement);
		projections.set(author, projected);
		if (exceedsBound(projected, rules)) offences.set(author, "too_long");
		norms.set(author, Math.sqrt(squaresOf(projected) / (SIGN_PROJECTIONS / 2)));
	}
	const disputes: [PeerId, PeerId][] = [];
	for (const [low, high] of contradictions(sharing, stated)) {
		// Who lied once is out: what else it says of its masks is no evidence against anybody.
		if (offences.get(low) === "wrong_mask" || offences.get(high) === "wrong_mask") continue;
		const edge = edges.find((one) => one.low === low && one.high === high);
		const result = edge && runAggregationTask(signsTask(bench, basis, [], [edge.seed]));
		const truth = result?.kind === "signs" ? result.keys[0] : undefined;
		if (truth === undefined) {
			disputes.push([low, high]);
			continue;
		}
		for (const [end, mate] of [
			[low, high],
			[high, low],
		] as const) {
			const claim = statedMask(sharing, stated.get(end) as ScreenStatement, mate);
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
	const reputed = leftOutByReputation(bench.members, rules, kept, alignments, offences.size);
	return {
		passed: kept.filter((peer) => !reputed.includes(peer)),
		alignments,
		leftOut: reputed,
		offenders: sorted(offences),
		disputes: open,
		projections,
		norms,
	};
}

/** Whether a statement would convict its author as too long. */
export function showsTooLong(bench: Bench, statement: ScreenStatement): boolean {
	const { rules } = bench;
	if (!tellsProjections(rules)) return statement.proof?.length === 0;
	return exceedsBound(inputProjections(bench, statement), rules);
}

function exceedsBound(projections: Int32Array, rules: ScreeningRules): boolean {
	const limit = SQUARES_LIMIT * rules.normBound * rules.normBound;
	return squaresOf(projections) > limit || !isPossible(projections, rules);
}

/** Edges whose two ends state different masks, in order. */
function contradictions(
	sharing: Sharing,
	stated: ReadonlyMap<PeerId, ScreenStatement>,
): (readonly [PeerId, PeerId])[] {
	const found: (readonly [PeerId, PeerId])[] = [];
	for (const low of [...stated.keys()].sort()) {
		for (const [high, place] of matesOf(sharing, low)) {
			const other = low < high ? stated.get(high) : undefined;
			if (other === undefined) continue;
			const own = (stated.get(low) as ScreenStatement).mates[place] as Uint8Array;
			const theirs = statedMask(sharing, other, low);
			if (theirs === undefined || !equalBytes(own, theirs)) found.push([low, high]);
		}
	}
	return found;
}

/** What a statement says of the mask with a mate. */
export function statedMask(
	sharing: Sharing,
	statement: ScreenStatement,
	mate: PeerId,
): Uint8Array | undefined {
	return statement.mates[matesOf(sharing, statement.author).get(mate) ?? -1];
}

/** Projections of what the certificate opened: of self masks by survivor, of masks towards members that dropped out. */
export interface OpenedMasks {
	readonly self: ReadonlyMap<PeerId, Uint8Array>;
	/** By `${survivor} ${dropped}`. */
	readonly dropped: ReadonlyMap<string, Uint8Array>;
	/** Of the masked sum. */
	readonly sum: Uint8Array;
	/** L2 norm of the opened sum over the screened coordinates, as centred residues. */
	readonly sumNorm: number;
}

/** The outcome once the sum is opened: the same for everybody that has it. */
export function outcomeOf(
	bench: Bench,
	proposal: Proposal,
	screening: Screening,
	verdict: Verdict,
	opened: OpenedMasks,
): ScreeningOutcome {
	const { sharing, modulusBits, rules } = bench;
	const { graph } = sharing.roster;
	const survivors = survivorsOf(graph, proposal);
	const dropped = new Set(droppedOf(graph, proposal));
	const offences = new Map(verdict.offenders.map(({ peer, offence }) => [peer, offence]));
	const count = projectionsOf(rules);
	const total = new Uint32Array(count);
	let sound = true;
	const blame = (peer: PeerId, offence: Offence) => {
		offences.set(peer, offence);
		sound = false;
	};
	// A mask that the opening lacks is still in the sum, which is unusable then; it is no evidence against the survivor.
	const compare = (author: PeerId, offence: Offence, claim?: Uint8Array, truth?: Uint8Array) => {
		if (claim === undefined || truth === undefined) sound = false;
		else if (!equalBytes(claim, truth)) blame(author, offence);
	};
	for (const statement of screening.statements) {
		const { author, self, input } = statement;
		if (!survivors.includes(author)) continue;
		compare(author, "wrong_self_mask", self, opened.self.get(author));
		for (const gone of matesOf(sharing, author).keys()) {
			if (!dropped.has(gone)) continue;
			const truth = opened.dropped.get(`${author} ${gone}`);
			compare(author, "wrong_mask", statedMask(sharing, statement, gone), truth);
		}
		for (const [k, value] of unpackRing(input, modulusBits, count).entries())
			total[k] = (total[k] as number) + value;
	}
	// What was stated of masked inputs adds up to what the masked sum has, or the proposer, who holds them, has let a
	// false statement pass.
	if (!equalBytes(packRing(total, modulusBits), opened.sum)) blame(proposal.proposer, "wrong_input");
	// The projections are a filter; this check is exact. Inputs within the bound have a sum within their bounds together.
	if (opened.sumNorm > survivors.length * rules.normBound) sound = false;
	const norms = survivors.map((survivor) => verdict.norms.get(survivor) ?? 0);
	const { alignments, leftOut } = verdict;
	return {
		sound,
		offenders: sorted(offences),
		norms,
		...(rules.reputation === undefined ? {} : { alignments, leftOut }),
	};
}

/** e_u = <R, x_u>: what is left of a statement when its masks are taken off. */
function inputProjections({ sharing, modulusBits, rules }: Bench, statement: ScreenStatement): Int32Array {
	const count = projectionsOf(rules);
	const { author, input, self, mates } = statement;
	const values = unpackRing(input, modulusBits, count);
	const take = (packed: Uint8Array, sign: 1 | -1) => {
		for (const [k, value] of unpackRing(packed, modulusBits, count).entries())
			values[k] = (values[k] as number) + sign * value;
	};
	take(self, -1);
	// The author added the mask where it sorts first, else subtracted it.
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

function sorted(offences: ReadonlyMap<PeerId, Offence>): Offender[] {
	return [...offences]
		.map(([peer, offence]) => ({ peer, offence }))
		.sort((a, b) => (a.peer < b.peer ? -1 : 1));
}
