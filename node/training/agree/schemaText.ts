/** Describes an open schema in words, so that a proposer sees what it is about to publish. */
import { columnsOf, type FeatureColumn } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ProposedRange } from "#src/jobs/keys/proposedRanges.ts";
import { describeCoarseRange } from "../match/ranges.ts";
import { isOpen } from "./openSchema.ts";

/** Describes an open schema and its ranges. @param targets the columns to predict */
export function describeOpenSchema(
	{ features, person }: DatasetSchema,
	targets: readonly string[],
	ranges: readonly ProposedRange[] = [],
): { name: string; text: string }[] {
	const roles = targets.length === 1 ? ["label: "] : ["time: ", "event: "];
	const columns = columnsOf(features).map((column) => {
		const { name } = column;
		const range = ranges.find((one) => one.column === name);
		const text = describeOpenColumn(column, range && describeCoarseRange(range));
		const codes = column.missingValues ? `; missing if ${column.missingValues.join(", ")}` : "";
		return { name, text: `${roles[targets.indexOf(name)] ?? ""}${text}${codes}` };
	});
	return person === undefined ? columns : [...columns, { name: person, text: "identifies persons" }];
}

/**
 * Says in words all that a column of an open schema publishes besides its name.
 * @param usual where most values lie. It comes first, because bounds are far wider than the values unless they were declared.
 */
export function describeOpenColumn(column: FeatureColumn, usual?: string): string {
	const stated = "bounds" in column && !isOpen(column) ? column.bounds.join(" to ") : "";
	const bounds =
		usual === undefined ? stated && `, ${stated}` : `, ${usual}${stated && ` (outer bounds ${stated})`}`;
	if (column.kind === "category") {
		if (isOpen(column)) return "category";
		return `one of ${column.values.join(", ")}${column.codes ? ", or another category" : ""}`;
	}
	if (column.kind === "yes-no") return `${column.yes?.[0] ?? "yes"} or ${column.no?.[0] ?? "no"}`;
	if (column.kind === "number") {
		const unit = column.unit ? ` of ${column.unit}` : "";
		return `${column.codes ? "whole number that repeats" : "number"}${unit}${bounds}`;
	}
	const hasTime = column.kind === "timestamp" && column.parts?.includes("hour") !== false;
	return `${hasTime ? "date and time" : "date"}${bounds}`;
}
