/**
 * The proof that goes with a signed statement (statement.ts): what the charges have cost together is within the committed
 * limit, which is within the ceiling. Nothing else is told of either.
 */
import { z } from "zod";
import { fromHex, toHex } from "../../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import {
	type Element,
	isElement,
	isScalar,
	type Scalar,
	scalarOf,
	subtractElements,
	subtractScalars,
} from "../../../../crypto/primitives/ristretto255.ts";
import { commit } from "../../../../crypto/proofs/commitment.ts";
import { proveRange, verifyRange } from "../../../../crypto/proofs/rangeProof.ts";
import { Transcript } from "../../../../crypto/proofs/transcript.ts";
import { privacyEventSchema } from "../../accounting/events.ts";
import { type Prices, pricesBy, unitsWithin } from "./prices.ts";
import {
	type BudgetStatement,
	fingerprintOf,
	isSignedBudget,
	type Opening,
	openingSchema,
	type StatementEntry,
	statementSchema,
} from "./statement.ts";

/** Units of anything here are below 2^48: epsilon 65,536. */
const BITS = 48;
/** Values that share a proof: more at once take more memory, and hardly less time. */
const VALUES_A_PROOF = 40;

/** An entry shown to the reader of the file: what was charged, which anybody who knows the job can compare. */
export const shownSchema = z.strictObject({
	/** Its place in the statement. */
	entry: z.int().nonnegative(),
	...openingSchema.shape,
	events: z.array(z.strictObject({ event: privacyEventSchema, count: z.int().min(1) })).max(10_000),
});
export type ShownEntry = z.infer<typeof shownSchema>;

export const budgetProofSchema = z.strictObject({
	kind: z.literal("althing-budget-proof/1"),
	statement: statementSchema,
	signature: z.string().regex(/^[0-9a-f]{128}$/, "must be a signature"),
	shown: z.array(shownSchema).max(10_000),
	proofs: z
		.array(
			z
				.string()
				.regex(/^([0-9a-f]{2})+$/)
				.max(100_000),
		)
		.max(1_000),
});
export type BudgetProof = z.infer<typeof budgetProofSchema>;

/** Openings of a statement's commitments: of its entries in their order, and of the limit. */
export interface BudgetOpenings {
	readonly entries: readonly Opening[];
	readonly limit: Opening;
}

/**
 * @returns range proofs, in hexadecimal
 * @throws AlthingError `budget.unprovable` where the charges, added up as the statement says, exceed the limit
 */
export function proveWithinLimit(statement: BudgetStatement, { entries, limit }: BudgetOpenings): string[] {
	const opened = (opening: Opening): Secret => ({
		value: BigInt(opening.units),
		blinding: fromHex(opening.blinding),
	});
	const secrets = provenValues(statement, opened(limit), entries.map(opened), SECRETS);
	if (secrets.some(({ value }) => value < 0n))
		throw new AlthingError(
			"budget.unprovable",
			`What was charged to "${statement.account}" cannot be proven to be within its limit: either it is not, or it is so near that costs which add up exceed it. Name a ceiling nearer to the limit, or raise the limit.`,
			{ account: statement.account },
		);
	const commitments = committedValues(statement);
	return chunks(secrets).map((openings, i) =>
		toHex(
			proveRange({
				transcript: transcriptOf(statement, i),
				bits: BITS,
				openings,
				commitments: chunks(commitments)[i] as Element[],
			}),
		),
	);
}

/** What is wrong with a file, or undefined. Takes a tenth of a second for every twenty entries or so. */
export function budgetProofFlaw({ statement, signature, shown, proofs }: BudgetProof): string | undefined {
	if (!isSignedBudget(statement, signature)) return "the organization has not signed this statement";
	const elements = [statement.limit, ...statement.entries.map(({ commitment }) => commitment)].map(fromHex);
	if (!elements.every(isElement)) return "a commitment is none";
	const prices = pricesBy(statement);
	if (isBelow(statement.constant, prices.constant)) return "charges cost more together than it says";
	for (const part of partsOf(statement)) {
		const extra = part.reduce((sum, { extraDelta }) => sum + extraDelta, 0);
		if (extra > prices.slackLimit) return "mechanisms charged more to delta directly than it has room for";
	}
	const commitments = chunks(committedValues(statement));
	if (proofs.length !== commitments.length) return "a proof is missing, or there is one too many";
	const wrong = commitments.findIndex(
		(some, i) =>
			!verifyRange({
				transcript: transcriptOf(statement, i),
				bits: BITS,
				commitments: some,
				proof: fromHex(proofs[i] as string),
			}),
	);
	if (wrong >= 0) return "the proof that the charges are within the limit does not hold";
	for (const one of shown) {
		const flaw = shownFlaw(statement.entries[one.entry], one, prices);
		if (flaw !== undefined) return `entry ${one.entry + 1} is shown as something else: ${flaw}`;
	}
	return undefined;
}

function shownFlaw(
	entry: StatementEntry | undefined,
	{ units, blinding, events }: ShownEntry,
	prices: Prices,
): string | undefined {
	if (entry === undefined) return "there is no such entry";
	const scalar = fromHex(blinding);
	if (!isScalar(scalar) || toHex(commit(BigInt(units), scalar)) !== entry.commitment)
		return "its commitment hides another cost";
	if (events.reduce((sum, { count }) => sum + count, 0) !== entry.charges) return "there were other charges";
	const cost = events.reduce((sum, { event, count }) => sum + count * prices.of(event), 0);
	return isBelow(units, cost) || isBelow(cost, units) ? "its charges cost something else" : undefined;
}

/** Last digits of exponentials differ between processors. */
function isBelow(one: number, other: number): boolean {
	return one < other * (1 - 1e-9) - 1000;
}

/** Charges of which one person can have been subject to all: of one part of the records, or all where parts are not told apart. */
function partsOf({ entries }: Pick<BudgetStatement, "entries">): StatementEntry[][] {
	if (entries.some(({ part }) => part === undefined)) return [entries];
	return [...Map.groupBy(entries, ({ part }) => part).values()];
}

interface Secret {
	readonly value: bigint;
	readonly blinding: Scalar;
}

interface Arithmetic<T> {
	subtract(a: T, b: T): T;
	/** Of units that are public. */
	plain(units: number): T;
}

const SECRETS: Arithmetic<Secret> = {
	subtract: (a, b) => ({ value: a.value - b.value, blinding: subtractScalars(a.blinding, b.blinding) }),
	plain: (units) => ({ value: BigInt(units), blinding: scalarOf(0) }),
};

const COMMITMENTS: Arithmetic<Element> = {
	subtract: subtractElements,
	plain: (units) => commit(BigInt(units), scalarOf(0)),
};

function committedValues(statement: BudgetStatement): Element[] {
	const entries = statement.entries.map(({ commitment }) => fromHex(commitment));
	return provenValues(statement, fromHex(statement.limit), entries, COMMITMENTS);
}

/**
 * What has to be zero or more: every cost, what is left of the limit for the charges to each part, and of the ceiling above
 * the limit. Worked out alike on secrets and on commitments to them.
 */
function provenValues<T>(
	statement: BudgetStatement,
	limit: T,
	entries: readonly T[],
	{ subtract, plain }: Arithmetic<T>,
): T[] {
	const rests = partsOf(statement).map((part) =>
		part.reduce(
			(rest, entry) => subtract(rest, entries[statement.entries.indexOf(entry)] as T),
			subtract(limit, plain(statement.constant)),
		),
	);
	return [...entries, ...rests, subtract(plain(unitsWithin(statement.ceiling)), limit)];
}

function transcriptOf(statement: BudgetStatement, chunk: number): Transcript {
	return new Transcript("althing/budget-proof/1").absorb(fingerprintOf(statement), chunk);
}

function chunks<T>(values: readonly T[]): T[][] {
	return Array.from({ length: Math.ceil(values.length / VALUES_A_PROOF) }, (_, i) =>
		values.slice(VALUES_A_PROOF * i, VALUES_A_PROOF * (i + 1)),
	);
}
