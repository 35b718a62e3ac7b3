/** Builds the worker tasks of input validation: projecting vectors, and creating and verifying norm proofs. */
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import type { Sharing } from "../cohort/cohort.ts";
import { lengthClassesOf, projectionBits, revealsProjections } from "../configuration/validationRules.ts";
import type { AggregationTask } from "../tasks/tasks.ts";
import type { ValidationStatement } from "../wire/messages.ts";
import { type Basis, DOMAIN, matesOf, type ValidationScope } from "./transcript.ts";

/**
 * Returns the task that projects vectors, and the masks that keys expand to, onto a basis.
 * @param signs with which the masks are in the vectors, which only a narrow ring needs; all added by default
 */
export function signsTask(
	{ rules, length, modulusBits }: ValidationScope,
	{ seed, hash }: Basis,
	vectors: readonly ByteParts[],
	keys: readonly Uint8Array[],
	signs: readonly (1 | -1)[] = keys.map(() => 1),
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
		...(revealsProjections(rules) ? {} : { committedOver: hash }),
		...(rules.isNarrow && { narrowSigns: signs }),
		length,
		modulusBits,
	};
}

/**
 * Returns the task that projects a masked input and proves its norm.
 * @param keys the self mask's key, then the mates' keys
 */
export function proofTask(
	{ sharing, rules, length, modulusBits }: ValidationScope,
	{ seed, hash }: Basis,
	author: PeerId,
	packed: ByteParts,
	keys: readonly Uint8Array[],
): Extract<AggregationTask, { kind: "proveNorm" }> {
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
		...(rules.isNarrow && { isNarrow: true }),
		length,
		modulusBits,
	};
}

/** Returns the task that verifies the statements' proofs. */
export function verificationTask(
	{ sharing, rules, length, modulusBits }: ValidationScope,
	statements: readonly ValidationStatement[],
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
		modulusBits: projectionBits(rules, modulusBits),
	};
}

/** Returns the sign with which an author applied its self mask and each pairwise mask. */
function maskSigns(sharing: Sharing, author: PeerId): (1 | -1)[] {
	return [1, ...Array.from(matesOf(sharing, author).keys(), (mate) => (author < mate ? 1 : -1))];
}
