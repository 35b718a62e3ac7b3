/**
 * The schemas of an organization's profile, agreements and documents. They are logged permanently, so they
 * should name offices, never individuals.
 */
import { z } from "zod";
import { LEGAL_ROLES } from "./laws.ts";

const text = z.string().trim().min(1).max(200);
const country = z.string().regex(/^[A-Z]{2}$/, "expected an ISO 3166-1 code such as DE");

export const reason = z.string().trim().min(1).max(500);

/** A reference to a document that the organization keeps. The node never sees the document. */
export const documentSchema = z.strictObject({
	documentSha256: z.string().regex(/^[0-9a-f]{64}$/, "expected 64 lowercase hexadecimal digits"),
	/** Where the document is kept. */
	reference: text.optional(),
});

export const profileSchema = z.strictObject({
	name: text,
	country,
	roles: z.array(z.enum(LEGAL_ROLES)).min(1).max(7),
	contact: text,
});

export const agreementSchema = documentSchema.extend({
	country,
	validFrom: z.iso.datetime(),
	expiresAt: z.iso.datetime(),
	/** The legal basis for transfers to this organization under Chapter V of the GDPR. */
	transferInstrument: text.optional(),
});
