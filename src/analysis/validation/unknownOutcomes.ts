/** Counts the cells of an outcome that the model's schema does not list. Each would count as censored, or as no event. */
import type { FeatureColumn } from "../../data/features/featureColumns.ts";
import { shortList } from "../../data/shortList.ts";
import type { Doubt } from "../../data/survey/farValues.ts";
import type { NeededColumns } from "./neededColumns.ts";
import type { Scorer } from "./scorer.ts";

export class UnknownOutcomes {
	readonly #columns;

	constructor({ schema: { label }, outcomeColumns, statusColumn }: Scorer, needed: NeededColumns) {
		const status = label.kind === "survival" ? outcomeColumns.at(-1) : statusColumn;
		// Such a label has a class for the values that it does not list.
		const sources = label.kind === "class" && label.otherwise ? [] : needed.traceSources(outcomeColumns);
		this.#columns = sources.flatMap((column) => {
			const known = findKnownCodes(column, column.name === status);
			return known ? { name: column.name, ...known, count: 0 } : [];
		});
	}

	/** @param values the codes of the registered columns by name */
	add(values: ReadonlyMap<string, Float64Array>, rows: Uint32Array): void {
		for (const column of this.#columns) {
			const codes = values.get(column.name)!;
			for (const row of rows) if (codes[row]! < column.min || codes[row]! > column.max) column.count++;
		}
	}

	listDoubts(): Doubt[] {
		return this.#columns
			.filter(({ count }) => count > 0)
			.map(({ name, count, listed }) => ({
				message: `The outcome "${name}" is unknown to the model in ${count} of the rows, which would count as having no event. It knows ${listed}. Correct these cells, translate them with --mapping, or declare them as missing with --missing-values.`,
				stops: true,
			}));
	}
}

/** A column of codes, such as diagnoses, is expected to have unlisted ones, unless it is the status itself. */
function findKnownCodes(column: FeatureColumn, isStatus: boolean) {
	if (column.kind === "number" && isStatus)
		return { min: column.bounds[0], max: column.bounds[1], listed: column.bounds.join(" to ") };
	if (column.kind !== "category" || column.values.length === 0 || (column.codes && !isStatus))
		return undefined;
	return { min: 0, max: column.values.length - 1, listed: shortList(column.values) };
}
