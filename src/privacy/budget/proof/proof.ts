/**
 * The zero-knowledge proof for a signed budget statement (statement.ts). It shows that the total cost of the
 * charges is within the committed limit, and that the limit is within the public ceiling. It reveals nothing
 * else about either value.
 */

import { z } from "zod";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import {
	type Element,
	isElement,
	isScalar,
	type Scalar,
	scalarOf,
	subtractElements,
	subtractScalars,
} from "#crypto/primitives/ristretto255.ts";
import { commit } from "#crypto/proofs/commitment.ts";
import { proveRange, verifyRange } from "#crypto/proofs/rangeProof.ts";
import { Transcript } from "#crypto/proofs/transcript.ts";
import { privacyEventSchema } from "../../accounting/eventSchema.ts";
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

/** All amounts are below 2^48 units, which is an epsilon of 65,536. */
const BITS = 48;
/** The number of values per aggregated range proof. Larger batches use more memory and save little time. */
const VALUES_A_PROOF = 40;

/** An opened entry, with the events that were charged. A reader who knows the job can check them. */
export const shownSchema = z.strictObject({
	/** The entry's index in the statement. */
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

/** The openings of a statement's commitments, with the entries in statement order. */
export interface BudgetOpenings {
	readonly entries: readonly Opening[];
	readonly limit: Opening;
}

/**
 * Proves that the committed costs are within the committed limit.
 * @returns the range proofs, in hexadecimal
 * @throws AlthingError `budget.unprovable` if the additive costs exceed the limit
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
			`The charges to "${statement.account}" cannot be proven to be within its limit. They either exceed it or are too close to it for the proof's additive bound. Choose a ceiling closer to the limit, or raise the limit.`,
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

/** Verifies a budget proof. Returns the reason if it is invalid, and undefined otherwise. */
export function budgetProofFlaw({ statement, signature, shown, proofs }: BudgetProof): string | undefined {
	if (!isSignedBudget(statement, signature)) return "the organization has not signed this statement";
	const elements = [statement.limit, ...statement.entries.map(({ commitment }) => commitment)].map(fromHex);
	if (!elements.every(isElement)) return "a commitment is not a valid group element";
	const prices = pricesBy(statement);
	if (isBelow(statement.constant, prices.constant))
		return "the statement understates the fixed cost of its charges";
	for (const part of partsOf(statement)) {
		const extra = part.reduce((sum, { extraDelta }) => sum + extraDelta, 0);
		if (extra > prices.slackLimit)
			return "the amount charged directly to delta exceeds the part reserved for it";
	}
	const commitments = chunks(committedValues(statement));
	if (proofs.length !== commitments.length) return "the number of range proofs does not match the statement";
	const wrong = commitments.findIndex(
		(some, i) =>
			!verifyRange({
				transcript: transcriptOf(statement, i),
				bits: BITS,
				commitments: some,
				proof: fromHex(proofs[i] as string),
			}),
	);
	if (wrong >= 0) return "the proof that the charges are within the limit is invalid";
	for (const one of shown) {
		const flaw = shownFlaw(statement.entries[one.entry], one, prices);
		if (flaw !== undefined) return `disclosed entry ${one.entry + 1} does not match the statement: ${flaw}`;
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
		return "its commitment is to a different cost";
	if (events.reduce((sum, { count }) => sum + count, 0) !== entry.charges)
		return "the number of charges differs";
	const cost = events.reduce((sum, { event, count }) => sum + count * prices.of(event), 0);
	return isBelow(units, cost) || isBelow(cost, units) ? "its cost does not match its charges" : undefined;
}

/** Compares with a tolerance, because the last digits of exponentials differ between processors. */
function isBelow(one: number, other: number): boolean {
	return one < other * (1 - 1e-9) - 1000;
}

/**
 * Groups the entries that can all affect one person: by partition, or all together if a partition is missing.
 */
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
	/** Lifts a public number of units. */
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
 * Returns the values that must be nonnegative: each cost, the limit minus each partition's total, and the
 * ceiling minus the limit. The same code runs on secrets and on their commitments.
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
