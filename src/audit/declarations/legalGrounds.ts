/** The legal grounds for processing and disclosure. */

/** The legal bases of GDPR Article 6(1), mapped to their letters. */
export const LEGAL_BASES = {
	consent: "a",
	contract: "b",
	legal_obligation: "c",
	vital_interests: "d",
	public_task: "e",
	legitimate_interests: "f",
} as const;

/** The conditions of GDPR Article 9(2), mapped to their letters. */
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

/**
 * The legal bases for a disclosure under 45 CFR, each with the paragraph, if any, that exempts it from the
 * accounting.
 */
export const HIPAA_PERMISSIONS = {
	authorization: { section: "164.508", exemption: "164.528(a)(1)(iv)" },
	research_waiver: { section: "164.512(i)", exemption: undefined },
	public_health: { section: "164.512(b)", exemption: undefined },
	health_care_operations: { section: "164.506", exemption: "164.528(a)(1)(i)" },
	limited_data_set: { section: "164.514(e)", exemption: "164.528(a)(1)(viii)" },
	de_identified: { section: "164.514(b)", exemption: "164.502(d)(2)" },
} as const;
