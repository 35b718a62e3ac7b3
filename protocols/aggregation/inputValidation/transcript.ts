/**
 * The validation transcript: the signed inputs, nonce and statements that a proposal refers to by hash. This file derives
 * the projection rows from it and checks that it is well formed.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { isPacked, type ModulusBits } from "#crypto/masking/ringPacking.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { ELEMENT_BYTES } from "#crypto/primitives/ristretto255.ts";
import { SHORT_VECTOR_PROOF_BYTES } from "#crypto/proofs/shortVectorProof.ts";
import type { PeerId } from "../../contract.ts";
import { maskMates, type Sharing } from "../cohort/cohort.ts";
import type { AggregationConfig } from "../configuration/configuration.ts";
import {
	lengthClassesOf,
	projectionBits,
	revealsProjections,
	type ValidationRules,
} from "../configuration/validationRules.ts";
import { isEdgeSeed } from "../unmasking/secrets.ts";
import type { ValidationStatement, ValidationTranscript } from "../wire/messages.ts";
import { canonical, isAuthentic } from "../wire/statements.ts";
import { ProofCache } from "./proofCache.ts";
import { projectionsOf } from "./reputation.ts";

export const DOMAIN = "althing/screening/1";

/** For each member of U2, its mates and their indices in its statement. */
const graphs = new WeakMap<Sharing, ReadonlyMap<PeerId, ReadonlyMap<PeerId, number>>>();

export function matesOf(sharing: Sharing, member: PeerId): ReadonlyMap<PeerId, number> {
	const graph = graphs.getOrInsertComputed(
		sharing,
		() =>
			new Map(
				sharing.cohort.map((u) => [u, new Map(maskMates(sharing, u).map((mate, place) => [mate, place]))]),
			),
	);
	return graph.get(member) ?? new Map();
}

/**
 * Returns the hash that seeds the projections. It binds all masked inputs and the coordinator's later nonce.
 * Without the nonce, the last member to send could grind inputs until the rows suit it.
 */
export function commitmentOf(
	sharing: Sharing,
	{ metas, nonce }: Pick<ValidationTranscript, "metas" | "nonce">,
): Uint8Array {
	return hashFields(
		`${DOMAIN}/commitment`,
		sharing.roster.sid,
		sharing.shareSetHash,
		...metas.map((meta) => canonical(meta)),
		...(nonce === undefined ? [] : [nonce]),
	);
}

/** The public projection rows. */
export interface Basis {
	/** The hash that they are derived from. Statements refer to it. */
	readonly hash: Uint8Array;
	readonly seed: Uint8Array;
}

/** Derives the rows from the commitment to the inputs. */
export function basisOf(commitment: Uint8Array): Basis {
	return { hash: commitment, seed: hashFields(`${DOMAIN}/signs`, commitment) };
}

export function transcriptHash(screening: ValidationTranscript): Uint8Array {
	return hashFields(`${DOMAIN}/screening`, canonical(screening));
}

/** Everything besides the transcript that evaluation depends on. */
export interface ValidationScope {
	readonly sharing: Sharing;
	readonly rules: ValidationRules;
	/** The electorate. Reputation has one score per member. */
	readonly members: readonly PeerId[];
	readonly length: number;
	readonly modulusBits: ModulusBits;
	/** The verification results of norm proofs. */
	readonly norms: ProofCache;
}

/** Returns the scope for a share set, or undefined if the session does not validate inputs. */
export function validationScope(
	{ screening: rules, length, modulusBits, electorate }: AggregationConfig,
	sharing: Sharing,
	norms = new ProofCache(),
): ValidationScope | undefined {
	return rules && { sharing, rules, members: electorate.members, length, modulusBits, norms };
}

/** Returns why a list of signed inputs is invalid, or undefined. */
export function metasFlaw(
	{ roster, cohort, shareSetHash }: Sharing,
	metas: ValidationTranscript["metas"],
): string | undefined {
	for (const [i, meta] of metas.entries()) {
		if (i > 0 && (metas[i - 1] as { author: PeerId }).author >= meta.author)
			return "its inputs are not sorted";
		if (!cohort.includes(meta.author)) return `${meta.author} is not in the share set`;
		if (!equalBytes(meta.sid, roster.sid) || !equalBytes(meta.shareSetHash, shareSetHash))
			return `the input of ${meta.author} was made for another session or share set`;
		if (!isAuthentic(meta)) return `the input of ${meta.author} is not signed by it`;
	}
	return undefined;
}

/** Returns why a statement is malformed, or undefined. */
export function statementFlaw(
	{ sharing, modulusBits, rules }: Pick<ValidationScope, "sharing" | "modulusBits" | "rules">,
	basis: Uint8Array,
	statement: ValidationStatement,
): string | undefined {
	const { author, input, self, mates, lengthClass, proof } = statement;
	if (!equalBytes(statement.sid, sharing.roster.sid)) return "it belongs to another session";
	if (!equalBytes(statement.commitment, basis)) return "it is about other inputs";
	const told = revealsProjections(rules);
	const packed = (bytes: Uint8Array) =>
		isPacked(bytes, projectionBits(rules, modulusBits), projectionsOf(rules));
	const sound = told ? packed : ({ length }: Uint8Array) => length === ELEMENT_BYTES;
	const expected = matesOf(sharing, author).size;
	if (mates.length !== expected || !packed(input) || ![self, ...mates].every(sound))
		return "it has the wrong size";
	if (told !== (proof === undefined) || told !== (lengthClass === undefined))
		return told ? "it has an unexpected proof" : "it has no proof";
	if (lengthClass !== undefined && lengthClass >= lengthClassesOf(rules))
		return "its proof is for another bound";
	if (proof !== undefined && ![0, SHORT_VECTOR_PROOF_BYTES].includes(proof.length))
		return "its proof has the wrong size";
	if (!isAuthentic(statement)) return "it is not signed by its author";
	return undefined;
}

/** Returns why a transcript is malformed, or undefined. The coordinator can always avoid these flaws. */
export function transcriptFlaw(scope: ValidationScope, screening: ValidationTranscript): string | undefined {
	const { sharing } = scope;
	const { metas, statements, edges } = screening;
	const flaw = metasFlaw(sharing, metas);
	if (flaw !== undefined) return flaw;
	const basis = basisOf(commitmentOf(sharing, screening));
	for (const [i, statement] of statements.entries()) {
		if (i > 0 && (statements[i - 1] as ValidationStatement).author >= statement.author)
			return "its statements are not sorted";
		if (!metas.some(({ author }) => author === statement.author))
			return `${statement.author} has a statement but no input`;
		const wrong = statementFlaw(scope, basis.hash, statement);
		if (wrong !== undefined) return `the statement of ${statement.author} is refused: ${wrong}`;
	}
	const wrongEdge = edges.find(({ low, high, seed }) => low >= high || !isEdgeSeed(sharing, low, high, seed));
	return wrongEdge === undefined
		? undefined
		: `the seed between ${wrongEdge.low} and ${wrongEdge.high} is not the tagged one`;
}

/** Returns a statement's claim about the mask shared with a mate. */
export function statedMask(
	sharing: Sharing,
	statement: ValidationStatement,
	mate: PeerId,
): Uint8Array | undefined {
	return statement.mates[matesOf(sharing, statement.author).get(mate) ?? -1];
}
