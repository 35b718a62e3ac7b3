/** Validates the schema and the mapping that an operator declares for a new dataset. */
import { AlthingError } from "../../crypto/error.ts";
import { catalog } from "../../src/data/catalog.ts";
import { mappingShapeFor } from "../../src/data/mapping/check.ts";
import type { Mapping } from "../../src/data/mapping/keys.ts";
import { type DatasetSchema, registeredSchemaShape } from "../../src/data/schema.ts";
import { explainIssues, issueText } from "../../src/yaml/issues.ts";

/**
 * @param given a schema, or the name of one in the catalog
 * @throws AlthingError `data.unknown_description`, `data.bad_description`
 */
export function schemaFrom(given: string | Record<string, unknown>): DatasetSchema {
	if (typeof given === "string") {
		const entry = catalog.get(given);
		if (entry !== undefined) return entry.description;
		throw new AlthingError(
			"data.unknown_description",
			`There is no built-in schema "${given}". Choose one of ${[...catalog.keys()].join(", ")}, or provide your own schema.`,
		);
	}
	const parsed = registeredSchemaShape.safeParse(given);
	if (parsed.success) return parsed.data;
	const problems = explainIssues(registeredSchemaShape, given, parsed.error).map((issue) => issueText(issue));
	throw new AlthingError("data.bad_description", `The schema is not valid. ${problems.join("; ")}`);
}

/** @throws AlthingError `data.bad_mapping` */
export function mappingFrom(
	given: Record<string, unknown> | undefined,
	schema: DatasetSchema,
): Mapping | undefined {
	if (given === undefined) return undefined;
	if ("heldBy" in schema.features)
		throw new AlthingError(
			"data.bad_mapping",
			"The node does not read a trainer's records, so it cannot map them. Convert them in the trainer, and omit the mapping.",
		);
	const shape = mappingShapeFor(schema);
	const parsed = shape.safeParse(given);
	if (parsed.success) return parsed.data;
	const problems = explainIssues(shape, given, parsed.error).map((issue) => issueText(issue));
	throw new AlthingError("data.bad_mapping", `The mapping is not valid. ${problems.join("; ")}`);
}
