/** The unit of privacy of a dataset whose schema another member chose. */
import { mappingShape } from "#src/data/mapping/keys.ts";
import { registeredSchemaShape } from "#src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import { formatPersonKey } from "../../data/describing/repeatedIds.ts";
import { findOtherPersons } from "../../training/match/existingSchema.ts";
import { printable } from "../common/text.ts";

/** Says what epsilon covers under a member's schema. */
export function unitText(schema: JsonObject, member: string): string {
	const { person } = registeredSchemaShape.parse(schema);
	return printable(
		person === undefined
			? `Unit of privacy: one row, because the schema of ${member} has no person column. A person with several rows gets weaker protection.`
			: `Unit of privacy: all rows with the same "${person}", as specified in the schema of ${member}. A person with several values of "${person}" gets weaker protection.`,
	);
}

/** Returns the warnings of a dataset that was registered with a member's schema, with advice that applies there. */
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

	const others = findOtherPersons(
		registeredSchemaShape.parse(schema),
		mapping && mappingShape.parse(mapping),
	);
	return [...ofNode, ...others.map(({ column, problem }) => printable(`${problem} ${steps(column)}`))];
}
