/**
 * A signed statement about a dataset's budget, for readers who may not see the budget itself. It lists the
 * charged jobs, with commitments to each job's cost and to the limit.
 */

import { z } from "zod";
import { encodeCanonical, fromHex } from "#crypto/encoding/cbor.ts";
import type { Encodable } from "#crypto/encoding/cborWriter.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { isPeerId, type SigningKey, verifySignature } from "#crypto/primitives/identity.ts";
import { hashToScalar, type Scalar } from "#crypto/primitives/ristretto255.ts";
import { privacyEventSchema } from "../../accounting/eventSchema.ts";
import { accountUnitSchema, partitionSchema } from "../records.ts";

const DOMAIN = "althing/budget-proof/1";
const hex = (bytes: number) =>
	z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`), `must be ${bytes} bytes in hexadecimal`);
const time = z.iso.datetime();
const units = z.int().nonnegative();

/** One job's charges to one partition of the dataset. */
const entrySchema = z.strictObject({
	/** The job ID. Absent in the entry that combines the organization's local queries. */
	job: z.string().min(1).max(256).optional(),
	/** The data partition that was charged. Absent if the train/test split has changed, in which case all charges add up. */
	part: partitionSchema.optional(),
	charges: z.int().min(1),
	firstAt: time,
	lastAt: time,
	/** The total slack that the charges add directly to delta. */
	extraDelta: z.number().gte(0).lt(1),
	/** A cryptographic commitment to the cost, in the statement's integer units. */
	commitment: hex(32),
});

export const statementSchema = z.strictObject({
	organization: z.string().refine(isPeerId, "must be a peer ID"),
	/** The dataset's budget account. */
	account: z.string().min(1).max(256),
	/** The start of the current period. Earlier charges are not included. */
	since: time,
	madeAt: time,
	/** The unit of privacy of the period's total. Absent means `record`. */
	unit: accountUnitSchema.exclude(["record"]).optional(),
	/**
	 * With the unit `person`, the number of organizations at which a person may have rows and still be
	 * protected by every charge.
	 */
	sitesPerPerson: z.int().min(1).optional(),
	/** A public upper bound on the epsilon limit. */
	ceiling: z.number().positive().finite(),
	delta: z.number().gt(0).lt(1),
	reference: privacyEventSchema,
	/** The constant term of the linear bound on epsilon, in the statement's integer units. */
	constant: units,
	/** A cryptographic commitment to the limit, in the statement's integer units. */
	limit: hex(32),
	entries: z.array(entrySchema).max(10_000),
});

export type BudgetStatement = z.infer<typeof statementSchema>;
export type StatementEntry = z.infer<typeof entrySchema>;

/** The opening of a commitment. */
export const openingSchema = z.strictObject({ units, blinding: hex(32) });
export type Opening = z.infer<typeof openingSchema>;

function bytesOf(statement: BudgetStatement): Uint8Array {
	return encodeCanonical([DOMAIN, statement as unknown as Encodable]);
}

/**
 * Returns a statement's 32-byte fingerprint. Readers can compare it to confirm that they received the same
 * statement.
 */
export function fingerprintOf(statement: BudgetStatement): Uint8Array {
	return hashFields(`${DOMAIN}/fingerprint`, bytesOf(statement));
}

/** Returns the 64-byte signature of a statement. */
export function signBudget(key: SigningKey, statement: BudgetStatement): Uint8Array {
	return key.sign(bytesOf(statement));
}

export function isSignedBudget(statement: BudgetStatement, signature: string): boolean {
	return verifySignature(statement.organization, bytesOf(statement), fromHex(signature));
}

/**
 * Derives a commitment's blinding factor from the organization's key. It is the same for the same subject and
 * value, so that repeated statements can be compared, and differs for any other value.
 */
export function blindingOf(key: SigningKey, account: string, about: string, value: number): Scalar {
	// This signature has its own domain and is never revealed, so it is unpredictable without the key.
	const secret = key.sign(encodeCanonical([`${DOMAIN}/blinding`, account]));
	return hashToScalar(`${DOMAIN}/blinding`, secret, about, value);
}
