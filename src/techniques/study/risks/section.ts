/** The tables, the note and the methods sentence of standardized estimates. */
import type { Fit } from "../contract/answer.ts";
import type { Standardized } from "../contract/contrasts.ts";
import { parseFormula } from "../formula/parse.ts";
import { argumentsOf, isCall } from "../formula/syntax.ts";
import { type Context, groupText, type SectionBody, withUnit } from "../presentation/context.ts";
import { tabulateContrasts, tabulateEstimates } from "../presentation/contrastTables.ts";

const APPROXIMATE =
	"The standardized risks are approximate, because the common baseline hazard is estimated over intervals of time instead of at each event.";

function isApproximate(fit: Fit): boolean {
	return "method" in fit && fit.method === "common_baseline";
}

export function withStandardizedTables(section: SectionBody, fit: Fit, context: Context): SectionBody {
	const { standardized } = fit;
	if (standardized === undefined) return section;
	const { quantity, estimates, contrasts } = standardized;
	const layout = {
		isPercent: quantity === "risk",
		timeTitle: estimates[0]?.time === undefined ? undefined : nameTime(fit, context),
		label: (group: string) => labelScenario(group, standardized, context),
	};
	const isWeighted =
		context.spec.weights !== undefined || isCall(parseFormula(fit.formula).response, "cbind");
	const mean = isWeighted ? "weighted mean" : "mean";
	return {
		...section,
		tables: [
			...section.tables,
			...tabulateEstimates(estimates, { ...layout, title: `Standardized ${quantity}s` }),
			...tabulateContrasts(contrasts, { ...layout, title: `Comparison of standardized ${quantity}s` }),
		],
		notes: [
			...section.notes,
			`A standardized ${quantity} is the ${mean} prediction for the analyzed records, with the compared variables set to the group's values and all others left as observed. Its interval treats those other values as fixed.`,
			...(isApproximate(fit) ? [APPROXIMATE] : []),
		],
	};
}

/** Returns the label and the unit of the time column, if it has either. */
function nameTime({ formula }: Fit, context: Context): string {
	const { response } = parseFormula(formula);
	const [time] = isCall(response, "Surv")
		? argumentsOf(response, ["time", "event"], "Write Surv(time, event).")
		: [];
	if (time?.kind !== "name") return "Time";
	const label = withUnit(time.name, context);
	return label === time.name ? "Time" : label;
}

function labelScenario(group: string, { scenarios }: Standardized, context: Context): string {
	const { values } = scenarios.find((scenario) => scenario.group === group)!;
	return (
		values.map(({ column, value }) => groupText(column, String(value), context)).join(", ") || "As observed"
	);
}

/** Continues a methods sentence, without the final period. */
export function describeStandardization(fit: Fit): string {
	const { standardized } = fit;
	if (standardized === undefined) return "";
	const baseline = isApproximate(fit) ? ", from a baseline hazard approximated over intervals of time" : "";
	return `. We standardized its predicted ${standardized.quantity}s over the fitted records (g-computation)${baseline}, with intervals by the delta method`;
}
