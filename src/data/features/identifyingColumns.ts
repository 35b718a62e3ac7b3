/** The schema's key `identifying`: the columns by which a person can be recognized, and how finely a study may use them. */
import { z } from "zod";
import { normalizedText } from "./text.ts";

const bins = z.union([z.number().positive(), z.enum(["month", "year", "never"])], {
	error: "must be the width of a bin, `month`, `year` or `never`",
});
/** The width of a number's bins, which start at its multiples; a date's calendar period; or no use at all. */
export type Bins = z.infer<typeof bins>;

export const identifyingKey = z
	.record(normalizedText, bins)
	.describe(
		"Columns that can identify a person, each with the finest resolution that may be used without review: a bin width for a number, `month` or `year` for a date, or `never`. An exact study that uses a finer resolution needs manual approval.",
	);

/** @param kind of the column, or undefined if the schema has none of that name */
export function unfitBins(kind: string | undefined, bins: Bins): string | undefined {
	if (kind === undefined) return "must name a feature or the label. Studies cannot read any other column";
	if (bins === "never") return undefined;
	if (kind === "number")
		return typeof bins === "number" ? undefined : "must be the width of a bin, or `never`";
	if (kind === "date" || kind === "timestamp")
		return typeof bins === "number" ? "must be `month`, `year` or `never`" : undefined;
	return "must be `never`, because only numbers and dates have bins";
}
