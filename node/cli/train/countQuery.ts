/** The query that `althing train` uses to count records: per class, or in total for a numeric label. */
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { parseQuerySpec } from "../../../src/techniques/queries/spec.ts";
import type { JsonObject } from "../../api/common.ts";

/** @throws AlthingError `query.invalid` if the node would refuse the query */
export function countQuery({ label }: DatasetSchema, epsilon: number): JsonObject {
	const asked: JsonObject =
		label.kind === "class"
			? { kind: "histogram", by: { column: label.column, categories: label.classes } }
			: { kind: "count" };
	const query = { ...asked, privacy: { epsilon } };
	parseQuerySpec(query);
	return query;
}
