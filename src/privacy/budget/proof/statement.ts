/**
 * What an organization says of a data set's budget to people who may not see it: which jobs were charged, and commitments
 * to what each has cost and to the limit. Signed by the organization.
 */
import { z } from "zod";
import { type Encodable, encodeCanonical, fromHex } from "../../../../crypto/encoding/cbor.ts";
import { hashFields } from "../../../../crypto/primitives/hash.ts";
import { isPeerId, type SigningKey, verifySignature } from "../../../../crypto/primitives/identity.ts";
import { hashToScalar, type Scalar } from "../../../../crypto/primitives/ristretto255.ts";
import { privacyEventSchema } from "../../accounting/events.ts";
import { partitionSchema } from "../records.ts";

const DOMAIN = "althing/budget-proof/1";
const hex = (bytes: number) =>
	z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`), `must be ${bytes} bytes in hexadecimal`);
const time = z.iso.datetime();
const units = z.int().nonnegative();

/** Charges of one job to one part of the data set's records. */
const entrySchema = z.strictObject({
	/** Its id; absent for all questions that the organization's own people asked. */
	job: z.string().min(1).max(256).optional(),
	/** Absent where records may have changed their part: then all charges add up. */
	part: partitionSchema.optional(),
	charges: z.int().min(1),
	firstAt: time,
	lastAt: time,
	/** Delta beside the accountant's, of all charges. */
	extraDelta: z.number().gte(0).lt(1),
	/** To what they cost, in units (prices.ts). */
	commitment: hex(32),
});

export const statementSchema = z.strictObject({
	organization: z.string().refine(isPeerId, "must be a peer id"),
	/** The data set's budget. */
	account: z.string().min(1).max(256),
	/** Of the present period: earlier charges are not in it. */
	since: time,
	madeAt: time,
	/** The limit on epsilon is this or less. */
	ceiling: z.number().positive().finite(),
	delta: z.number().gt(0).lt(1),
	reference: privacyEventSchema,
	/** Units that the charges cost together, beside their prices. */
	constant: units,
	/** To the limit, in units. */
	limit: hex(32),
	entries: z.array(entrySchema).max(10_000),
});

export type BudgetStatement = z.infer<typeof statementSchema>;
export type StatementEntry = z.infer<typeof entrySchema>;

/** What a commitment hides. */
export const openingSchema = z.strictObject({ units, blinding: hex(32) });
export type Opening = z.infer<typeof openingSchema>;

function bytesOf(statement: BudgetStatement): Uint8Array {
	return encodeCanonical([DOMAIN, statement as unknown as Encodable]);
}

/** 32 bytes that stand for a statement: who compares them has been told the same. */
export function fingerprintOf(statement: BudgetStatement): Uint8Array {
	return hashFields(`${DOMAIN}/fingerprint`, bytesOf(statement));
}

/** 64 bytes. */
export function signBudget(key: SigningKey, statement: BudgetStatement): Uint8Array {
	return key.sign(bytesOf(statement));
}

export function isSignedBudget(statement: BudgetStatement, signature: string): boolean {
	return verifySignature(statement.organization, bytesOf(statement), fromHex(signature));
}

/**
 * What blinds a commitment: the same for the same value of the same thing, so that a statement made again is comparable,
 * and another for every other value. Known to whoever has the organization's key.
 */
export function blindingOf(key: SigningKey, account: string, about: string, value: number): Scalar {
	// Signed under a domain of its own, and shown to nobody: Ed25519 signatures are pseudorandom to others.
	const secret = key.sign(encodeCanonical([`${DOMAIN}/blinding`, account]));
	return hashToScalar(`${DOMAIN}/blinding`, secret, about, value);
}
