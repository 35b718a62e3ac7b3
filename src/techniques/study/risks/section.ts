/** The tables, the note and the methods sentence of standardized estimates. */
import type { Fit } from "../contract/answer.ts";
import type { Standardized } from "../contract/contrasts.ts";
import { type Context, groupText, type SectionBody } from "../presentation/context.ts";
import { tabulateContrasts, tabulateEstimates } from "../presentation/contrastTables.ts";

export function withStandardizedTables(
	section: SectionBody,
	{ standardized }: Fit,
	context: Context,
): SectionBody {
	if (standardized === undefined) return section;
	const { quantity, estimates, contrasts } = standardized;
	const layout = {
		isPercent: quantity === "risk",
		timeTitle: estimates[0]?.time === undefined ? undefined : "Time",
		label: (group: string) => labelScenario(group, standardized, context),
	};
	const mean = context.spec.weights === undefined ? "mean" : "weighted mean";
	return {
		...section,
		tables: [
			...section.tables,
			...tabulateEstimates(estimates, { ...layout, title: `Standardized ${quantity}s` }),
			...tabulateContrasts(contrasts, { ...layout, title: `Comparison of standardized ${quantity}s` }),
		],
		notes: [
			...section.notes,
			`A standardized ${quantity} is the ${mean} prediction for the fitted records, if all had the group's values and otherwise their own. Its interval treats those other values as fixed.`,
		],
	};
}

function labelScenario(group: string, { scenarios }: Standardized, context: Context): string {
	const { values } = scenarios.find((scenario) => scenario.group === group)!;
	return (
		values.map(({ column, value }) => groupText(column, String(value), context)).join(", ") || "As observed"
	);
}

/** Continues a methods sentence, without the final period. */
export function describeStandardization({ standardized }: Fit): string {
	if (standardized === undefined) return "";
	return `. We standardized its predicted ${standardized.quantity}s over the fitted records (g-computation), with intervals by the delta method`;
}
