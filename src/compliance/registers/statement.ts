/** What an officer states about a data set: all that a register needs and a node cannot see. Any key may be left for later. */
import { z } from "zod";

/** GDPR Article 6(1), with each one's letter. */
export const LEGAL_BASES = {
	consent: "a",
	contract: "b",
	legal_obligation: "c",
	vital_interests: "d",
	public_task: "e",
	legitimate_interests: "f",
} as const;

/** GDPR Article 9(2), with each one's letter. */
export const SPECIAL_CONDITIONS = {
	explicit_consent: "a",
	employment_or_social_security: "b",
	vital_interests: "c",
	not_for_profit_body: "d",
	made_public: "e",
	legal_claims: "f",
	substantial_public_interest: "g",
	health_care: "h",
	public_health: "i",
	research: "j",
} as const;

/** What permits a disclosure under 45 CFR, and the paragraph that exempts it from the accounting, if one does. */
export const HIPAA_PERMISSIONS = {
	authorization: { section: "164.508", exemption: "164.528(a)(1)(iv)" },
	research_waiver: { section: "164.512(i)", exemption: undefined },
	public_health: { section: "164.512(b)", exemption: undefined },
	health_care_operations: { section: "164.506", exemption: "164.528(a)(1)(i)" },
	limited_data_set: { section: "164.514(e)", exemption: "164.528(a)(1)(viii)" },
	de_identified: { section: "164.514(b)", exemption: "164.502(d)(2)" },
} as const;

const text = z.string().trim().min(1).max(500);
const categories = z.array(z.string().trim().min(1).max(100)).max(20);
const keyOf = <Key extends string>(table: Readonly<Record<Key, unknown>>) =>
	z.enum(Object.keys(table) as [Key, ...Key[]]);

export const statementSchema = z
	.strictObject({
		purpose: text,
		legalBasis: keyOf(LEGAL_BASES),
		subjects: categories.min(1).describe("categories of people, never names"),
		categories: categories.min(1).describe("of personal data"),
		specialCategories: categories.describe("of GDPR Article 9(1); empty where there are none"),
		specialCondition: keyOf(SPECIAL_CONDITIONS),
		retainUntil: z.iso.date(),
		transfers: text.describe("to third countries, with their safeguards; or that there are none"),
		hipaaPermission: keyOf(HIPAA_PERMISSIONS),
		sponsor: text.describe("of the research: name, address and telephone number of its office"),
	})
	.partial();

export type Statement = z.infer<typeof statementSchema>;
