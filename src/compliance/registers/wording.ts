/** Formats register values for display, independently of the machine's locale and time zone. */

import { HIPAA_PERMISSIONS, LEGAL_BASES, SPECIAL_CONDITIONS } from "../../audit/declarations/legalGrounds.ts";
import type { Statement } from "../../audit/declarations/statement.ts";
import { type StatedUnit, unitText } from "../../privacy/budget/unitText.ts";
import type { EntryRange } from "../assessment.ts";
import { quoted } from "../sentences.ts";
import type { AffectedJob } from "./erasure.ts";

/** The labels of a statement's fields, in display order. */
export const STATEMENT_LABELS: Readonly<Record<keyof Statement, string>> = {
	purpose: "Purpose",
	legalBasis: "Legal basis",
	subjects: "Categories of people",
	categories: "Categories of data",
	specialCategories: "Special or sensitive categories",
	specialCondition: "Condition for special categories",
	retainUntil: "Retention date",
	transfers: "Transfers to third countries",
	hipaaPermission: "Permission under HIPAA",
	sponsor: "Research sponsor",
};
/** The same fields, to follow "its" in a sentence. */
export const STATEMENT_NOUNS: Readonly<Record<keyof Statement, string>> = {
	purpose: "purpose",
	legalBasis: "legal basis",
	subjects: "categories of people",
	categories: "categories of data",
	specialCategories: "special categories",
	specialCondition: "Article 9(2) condition",
	retainUntil: "retention date",
	transfers: "transfers to third countries",
	hipaaPermission: "permission under HIPAA",
	sponsor: "research sponsor",
};
export const STATEMENT_KEYS = Object.keys(STATEMENT_LABELS) as (keyof Statement)[];

/** Returns the text of a field, or undefined if it is not stated. */
export function statedText(statement: Statement, key: keyof Statement): string | undefined {
	const { legalBasis, specialCondition, hipaaPermission } = statement;
	if (key === "legalBasis")
		return legalBasis && `${words(legalBasis)}, GDPR Art. 6(1)(${LEGAL_BASES[legalBasis]})`;
	if (key === "specialCondition")
		return (
			specialCondition &&
			`${words(specialCondition)}, GDPR Art. 9(2)(${SPECIAL_CONDITIONS[specialCondition]})`
		);
	if (key === "hipaaPermission")
		return (
			hipaaPermission && `${words(hipaaPermission)}, 45 CFR ${HIPAA_PERMISSIONS[hipaaPermission].section}`
		);
	const value = statement[key];
	return Array.isArray(value) ? listText(value) : value;
}

export function words(code: string): string {
	return code.replace("mpc", "multi-party computation").replaceAll("_", " ");
}

/** @param most the maximum number of items to list; the rest are only counted */
export function listText(items: readonly string[], most = Infinity): string {
	if (items.length === 0) return "none";
	return `${items.slice(0, most).join(", ")}${items.length > most ? ` and ${items.length - most} more` : ""}`;
}

/** Formats epsilon rounded up to three decimals, so that privacy loss is never understated. */
export function epsilonText(epsilon: number): string {
	return `${Math.ceil(Number((epsilon * 1000).toPrecision(12))) / 1000}`;
}

/** Formats an account's total and limit. Only an account with persons names its unit. */
export function budgetText(budget: { epsilonSpent: number; epsilonLimit: number } & StatedUnit): string {
	const { epsilonSpent, epsilonLimit, unit } = budget;
	return `epsilon ${epsilonText(epsilonSpent)} of ${epsilonText(epsilonLimit)}${unit ? ` ${unitText(budget)}` : ""}`;
}

export function entriesText(ranges: readonly EntryRange[]): string {
	return listText(ranges.map(([first, last]) => (first === last ? `${first}` : `${first}–${last}`)));
}

/**
 * Describes how a job came to depend on the records.
 * @param known jobs to refer to by name
 */
export function descentText(
	{ how, through }: Pick<AffectedJob, "how" | "through">,
	known: readonly Pick<AffectedJob, "job" | "name">[],
): string {
	const name = known.find(({ job }) => job === through)?.name;
	const source = name === undefined ? through?.slice(0, 12) : `job ${quoted(name)}`;
	const start = source === undefined ? [] : [`started from the model of ${source}`];
	if (how === "unknown_start") return `not ruled out: ${start[0] ?? "started from a model made elsewhere"}`;
	return [...(how === "read" ? ["read the records"] : []), ...start].join(", and ");
}
