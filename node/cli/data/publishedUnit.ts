/** The unit of privacy of a dataset whose schema another member chose. */
import { keyColumnsOf } from "../../../src/data/features/keyColumns.ts";
import { caseless } from "../../../src/data/features/text.ts";
import { ignoredBy, mappingShape } from "../../../src/data/mapping/keys.ts";
import { registeredSchemaShape } from "../../../src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import { formatPersonKey, suggestsPerson } from "../../data/describing/repeatedIds.ts";
import { printable } from "../common/text.ts";

/** Says what epsilon covers under a member's schema. */
export function unitText(schema: JsonObject, member: string): string {
	const { person } = registeredSchemaShape.parse(schema);
	return printable(
		person === undefined
			? `Unit of privacy: one row, because the schema of ${member} names no person. A person with several rows is protected less.`
			: `Unit of privacy: all rows with the same "${person}", as the schema of ${member} says. A person with several values of "${person}" is protected less.`,
	);
}

/**
 * Returns the warnings of a dataset that was registered with a member's schema, with advice that applies there. The node
 * looks for repeated ids only if the schema names no person, so under any other schema columns are judged by their names.
 */
export function publishedWarnings(
	{ name, mapping, summary, warnings = [] }: Pick<DatasetDetail, "name" | "mapping" | "summary" | "warnings">,
	schema: JsonObject,
	member: string,
): string[] {
	const steps = (column: string) =>
		`To protect persons, run \`althing data rm ${name}\`, ask ${member} to publish a schema with \`${formatPersonKey(column)}\`, and add the file again.`;
	const ofNode = warnings.map((warning) => {
		const advised = summary?.rowWarnings?.find(({ message }) => message === warning)?.person;
		return advised ? `${advised.problem} ${steps(advised.column)}` : warning;
	});

	const { person, key, ignore = [] } = registeredSchemaShape.parse(schema);
	if (person === undefined) return ofNode;
	const others = new Set([
		...keyColumnsOf({ key }),
		...ignore,
		...(mapping ? ignoredBy(mappingShape.parse(mapping)) : []),
	]);
	const ofNames = [...others]
		.filter((column) => suggestsPerson(column) && caseless(column) !== caseless(person))
		.map((column) =>
			printable(
				`Column "${column}" looks like a person's identifier, but the schema takes "${person}" for the person. If a person can have several values of "${person}", epsilon does not cover that person. ${steps(column)}`,
			),
		);
	return [...ofNode, ...ofNames];
}
