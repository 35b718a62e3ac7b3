/**
 * Statutory deadlines for data subject requests, as ISO dates. Holidays are ignored, so a deadline is never
 * too late.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Law, Right } from "../../audit/declarations/laws.ts";

interface TimeLimit {
	readonly provision: string;
	readonly unit: "months" | "days" | "business days";
	readonly count: number;
	/** The limit from receipt, including the one permitted extension; absent if no extension is allowed. */
	readonly extended?: number;
}

/** Article 12(3). */
const MONTH = { unit: "months", count: 1, extended: 3 } as const;
/** Cal. Civ. Code § 1798.130(a)(2)(A). */
const DAYS_45 = { unit: "days", count: 45, extended: 90 } as const;
/** 11 CCR § 7026(f) and § 7027(g). */
const BUSINESS_DAYS_15 = { unit: "business days", count: 15 } as const;

const TIME_LIMITS: Readonly<Record<Law, Partial<Record<Right, TimeLimit>>>> = {
	gdpr: {
		access: { provision: "Art. 15", ...MONTH },
		correction: { provision: "Art. 16", ...MONTH },
		erasure: { provision: "Art. 17", ...MONTH },
		restriction: { provision: "Art. 18", ...MONTH },
		portability: { provision: "Art. 20", ...MONTH },
		objection: { provision: "Art. 21", ...MONTH },
	},
	ccpa: {
		access: { provision: "§ 1798.110", ...DAYS_45 },
		correction: { provision: "§ 1798.106", ...DAYS_45 },
		erasure: { provision: "§ 1798.105", ...DAYS_45 },
		opt_out: { provision: "§ 1798.120", ...BUSINESS_DAYS_15 },
		restriction: { provision: "§ 1798.121", ...BUSINESS_DAYS_15 },
	},
	hipaa: {
		access: { provision: "§ 164.524", unit: "days", count: 30, extended: 60 },
		correction: { provision: "§ 164.526", unit: "days", count: 60, extended: 90 },
		accounting: { provision: "§ 164.528", unit: "days", count: 60, extended: 90 },
	},
};

/** Returns the rights for which a law sets a deadline. */
export function rightsUnder(law: Law): Right[] {
	return Object.keys(TIME_LIMITS[law]) as Right[];
}

/**
 * @returns the response deadline, and the extended deadline if the law allows an extension
 * @throws AlthingError `compliance.unknown_right`
 */
export function deadlineOf(
	law: Law,
	right: Right,
	receivedOn: string,
): { provision: string; dueOn: string; extendedTo: string | undefined } {
	const limit = TIME_LIMITS[law][right];
	if (limit === undefined)
		throw new AlthingError(
			"compliance.unknown_right",
			`${law.toUpperCase()} sets no deadline for ${right}. Choose one of: ${rightsUnder(law).join(", ")}.`,
			{ law, right },
		);
	const { provision, unit, count, extended } = limit;
	const extendedTo = extended === undefined ? undefined : later(receivedOn, extended, unit);
	return { provision, dueOn: later(receivedOn, count, unit), extendedTo };
}

/** The day of an ISO time, in UTC. */
export function dayOf(time: string): string {
	return time.slice(0, 10);
}

function later(day: string, count: number, unit: TimeLimit["unit"]): string {
	const date = new Date(day);
	if (unit === "months") {
		const dayOfMonth = date.getUTCDate();
		date.setUTCMonth(date.getUTCMonth() + count);
		// If the month has no such day, the period ends on its last day (Regulation 1182/71, Article 3(2)(c)).
		if (date.getUTCDate() !== dayOfMonth) date.setUTCDate(0);
	} else
		for (let left = count; left > 0;) {
			date.setUTCDate(date.getUTCDate() + 1);
			if (unit === "days" || ![0, 6].includes(date.getUTCDay())) left--;
		}
	return dayOf(date.toISOString());
}
