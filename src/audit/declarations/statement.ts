/**
 * A dataset's processing statement: the facts that the registers need and a node cannot observe. Every key is
 * optional.
 */
import { z } from "zod";
import { HIPAA_PERMISSIONS, LEGAL_BASES, SPECIAL_CONDITIONS } from "./legalGrounds.ts";

const text = z.string().trim().min(1).max(500);
const categories = z.array(z.string().trim().min(1).max(100)).max(20);
const keyOf = <Key extends string>(table: Readonly<Record<Key, unknown>>) =>
	z.enum(Object.keys(table) as [Key, ...Key[]]);

export const statementSchema = z
	.strictObject({
		purpose: text,
		legalBasis: keyOf(LEGAL_BASES),
		subjects: categories.min(1).describe("categories of data subjects, never names"),
		categories: categories.min(1).describe("categories of personal data"),
		specialCategories: categories.describe(
			"special categories under GDPR Article 9(1); empty if there are none",
		),
		specialCondition: keyOf(SPECIAL_CONDITIONS),
		retainUntil: z.iso.date(),
		transfers: text.describe(
			"transfers to third countries and their safeguards, or a statement that there are none",
		),
		hipaaPermission: keyOf(HIPAA_PERMISSIONS),
		sponsor: text.describe("name, address and telephone number of the research sponsor's office"),
	})
	.partial();

export type Statement = z.infer<typeof statementSchema>;
