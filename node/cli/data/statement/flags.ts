/** The flags that fill in a dataset's record of processing. */
import { type Command, Option } from "commander";
import { HIPAA_PERMISSIONS, LEGAL_BASES, SPECIAL_CONDITIONS } from "#src/audit/declarations/legalGrounds.ts";
import type { Statement } from "#src/audit/declarations/statement.ts";
import { STATEMENT_KEYS } from "#src/compliance/registers/wording.ts";

/** The fields that are asked for when a dataset is added. */
export const GROUNDS = ["purpose", "legalBasis", "specialCategories", "specialCondition"] as const;
export type Grounds = Pick<Statement, (typeof GROUNDS)[number]>;

function listOf(text: string): string[] {
	return text === "none" ? [] : text.split(",");
}

/** "None" or "no" would otherwise be logged permanently as a special category. */
export function specialCategoriesOf(text: string): string[] {
	return /^\s*(none|no)\.?\s*$/i.test(text) ? [] : text.split(",");
}

function oneOf(flags: string, description: string, grounds: object): Option {
	return new Option(flags, description).choices(Object.keys(grounds));
}

const OPTIONS: Readonly<Record<keyof Statement, () => Option>> = {
	purpose: () => new Option("--purpose <text>", "purpose of the processing"),
	legalBasis: () => oneOf("--legal-basis <basis>", "legal basis under GDPR Article 6", LEGAL_BASES),
	subjects: () =>
		new Option("--subjects <list>", "comma-separated categories of data subjects").argParser(listOf),
	categories: () => new Option("--categories <list>", "comma-separated categories of data").argParser(listOf),
	specialCategories: () =>
		new Option(
			"--special-categories <list>",
			"special categories of data, such as health, or none",
		).argParser(specialCategoriesOf),
	specialCondition: () =>
		oneOf("--special-condition <condition>", "condition under GDPR Article 9", SPECIAL_CONDITIONS),
	retainUntil: () => new Option("--retain-until <date>", "last day of the retention period, e.g. 2030-12-31"),
	transfers: () =>
		new Option("--transfers <text>", "transfers to third countries and their safeguards, or none"),
	hipaaPermission: () =>
		oneOf("--hipaa-permission <permission>", "HIPAA permission for the disclosure", HIPAA_PERMISSIONS),
	sponsor: () => new Option("--sponsor <text>", "name, address and telephone number of the research sponsor"),
};

export function withStatementFlags(
	command: Command,
	keys: readonly (keyof Statement)[] = STATEMENT_KEYS,
): Command {
	for (const key of keys) command.addOption(OPTIONS[key]());
	return command;
}

/** Adds the flags of a command that registers a dataset. */
export function withGroundsFlags(command: Command): Command {
	return withStatementFlags(command, GROUNDS).option(
		"--no-prompt",
		"do not ask on a terminal for a missing purpose, legal basis, special categories or special condition; in commands that suggest a mapping for your file, also skip the questions about it and, unless you pass --accept-mapping, continue without the suggested corrections if the file has all required columns and label classes",
	);
}

/** Returns the fields that were given, or undefined if there are none. */
export function statementIn<Key extends keyof Statement>(
	flags: Pick<Statement, Key>,
	keys: readonly Key[],
): Statement | undefined {
	const given = keys.filter((key) => flags[key] !== undefined);
	return given.length === 0 ? undefined : Object.fromEntries(given.map((key) => [key, flags[key]]));
}
