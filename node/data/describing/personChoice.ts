/**
 * Chooses the unit of privacy of a new dataset, in the same way for every command and client. Other members see the unit,
 * so only the user's choice and the names of the columns decide it. Records can only stop a registration, if they show
 * that rows are not persons and the user has not chosen yet.
 */
import { AlthingError } from "#crypto/error.ts";
import { catalog } from "#src/data/catalog.ts";
import type { RowWarning } from "#src/data/survey/recordSurvey.ts";
import { formatOption } from "#src/shell.ts";
import type { JsonObject } from "../../api/common.ts";
import { formatPersonKey, namesPerson, suggestsPerson } from "./repeatedIds.ts";

/** The person column, or false if the user has chosen to protect single rows. */
export type PersonChoice = string | false;

/**
 * Returns the column whose name says that it identifies persons, whether or not any of its values repeats.
 * @param names the columns that have no other role, such as the label
 * @throws AlthingError `data.choose_unit` if there are several
 */
export function recognizePerson(names: readonly string[]): string | undefined {
	const [column, ...others] = new Set(names.filter(namesPerson));
	if (others.length === 0) return column;
	const listed = [column, ...others].map((name) => `"${name}"`).join(", ");
	throw createUnitError(`Several columns are named like a person's identifier: ${listed}.`, column!);
}

/**
 * Returns the person that a written schema implies by ignoring its column. A schema with a key has none, because jobs that
 * match keys refuse a person in another column.
 * @throws as {@link recognizePerson}
 */
export function recognizeIgnoredPerson(given: string | JsonObject | undefined): string | undefined {
	if (typeof given !== "object" || (given.person ?? given.key) !== undefined) return undefined;
	return Array.isArray(given.ignore) ? recognizePerson(given.ignore.map(String)) : undefined;
}

export function describeRecognized(column: string): string {
	return `Column "${column}" identifies persons, judging by its name, so all rows of a person are protected together.`;
}

/** Adds the other choices to an error about the cells or the absence of a column that the user did not name. */
export function explainRecognized(error: unknown, column: string | undefined): never {
	if (
		column === undefined ||
		!(error instanceof AlthingError) ||
		!error.code.startsWith("data.missing_person")
	)
		throw error;
	const advice = `Column "${column}" was chosen by its name. If it does not identify persons, pass --person with another column, or --no-person to protect single rows.`;
	throw new AlthingError(error.code, `${error.message} ${advice}`, error.facts, { cause: error });
}

/** Returns the first sign that a person has several rows. A repeated key may as well be that of a visit. */
export function findRepeatedId(repetitions: readonly RowWarning[] = []): RowWarning["person"] {
	return repetitions.find(
		({ kind, person }) => person && (kind !== "repeatedKey" || suggestsPerson(person.column)),
	)?.person;
}

export function createUnitError(finding: string, column: string): AlthingError {
	return new AlthingError(
		"data.choose_unit",
		`${finding} Choose the unit of privacy. To protect all rows of a person together, pass ${formatOption("--person", column)}. To protect single rows, pass --no-person. In a schema, these choices are \`${formatPersonKey(column)}\` and \`person: false\`.`,
		{ column },
	);
}

export function createLikelyError(column: string): AlthingError {
	return createUnitError(`Column "${column}" seems to identify persons, who may have several rows.`, column);
}

/** Replaces the advice of {@link createUnitError} for a schema that another member has chosen. */
export function explainSharedUnit(error: unknown): unknown {
	if (!(error instanceof AlthingError) || error.code !== "data.choose_unit") return error;
	const column = String(error.facts.column);
	const message = `Column "${column}" looks like an identifier that occurs in several rows, but the members' schema names no person. To protect all rows of a person together, ask the schema's author to start again with --person. To protect single rows, pass --no-person.`;
	return new AlthingError(error.code, message, error.facts, { cause: error });
}

/**
 * Writes a choice into a schema. A person column is taken out of `ignore`, so that all members get the same schema.
 * @param given a catalog name or a schema
 * @throws AlthingError `usage.invalid` if the schema cannot have this person
 */
export function withPerson(
	given: string | JsonObject,
	person: PersonChoice | undefined,
): string | JsonObject {
	if (person === undefined) return given;
	if (typeof given === "string") {
		if (person === false) return { ...(catalog.get(given)?.description as JsonObject | undefined), person };
		throw new AlthingError(
			"usage.invalid",
			"--person needs a schema file. The built-in schemas have no person column.",
		);
	}

	const { ignore, ...schema } = given;
	if ((schema.person ?? person) !== person)
		throw new AlthingError(
			"usage.invalid",
			`The schema already has \`person: ${String(schema.person)}\`. Omit ${person ? "--person" : "--no-person"}, or correct the schema.`,
		);
	const others = Array.isArray(ignore) ? ignore.filter((name) => name !== person) : [];
	return { ...schema, person, ...(others.length === 0 ? {} : { ignore: others }) };
}

/** Removes `person: false` before a schema is validated. That choice is this organization's own, and is never published. */
export function withoutRowChoice(given: unknown): unknown {
	if ((given as JsonObject | null | undefined)?.person !== false) return given;
	const { person: _, ...schema } = given as JsonObject;
	return schema;
}
