/** Keeps an analysis's size from giving away a hidden step of its flow, when another analysis prints the total above it. */
import type { AnalysisAnswer, AnalysisResult } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { sumOf } from "../noisyCounts/estimates.ts";
import { countText } from "./numbers.ts";
import { boundOnExcluded, isFewDropped, type Rules, type SizeTexts } from "./smallCells.ts";

/** The records that each step leaves out. Null is hidden. */
type Steps = readonly (number | null)[];

/**
 * Returns, for each analysis that needs them, sizes that are counted down from the printed total. They use only printed
 * counts, so they say nothing more.
 */
export function boundedSizes(
	answers: readonly AnalysisAnswer[],
	specs: readonly AnalysisSpec[],
	rules: Rules,
): (SizeTexts | undefined)[] {
	const flows = answers.map((one, at) => ("refused" in one ? undefined : flowOf(one, specs[at]!, rules)));
	const exact = flows.filter((one) => one !== undefined).filter(({ dropped }) => !dropped.includes(null));
	const cohort = exact.find((one) => one.cohort !== null)?.cohort;

	return flows.map((own) => {
		// The cells of these kinds add up to their size anyway.
		if (own === undefined || own.kind === "table_one" || own.kind === "validation") return undefined;
		const { excluded, dropped, selected, selection } = own;
		if (cohort && [...excluded, ...dropped].includes(null))
			return {
				cohort: countText(cohort),
				selected: restText(cohort, excluded, rules),
				analyzed: restText(cohort, [...excluded, ...dropped], rules),
			};
		if (!dropped.includes(null) || !exact.some((one) => one.selection === selection)) return undefined;
		return {
			cohort: `>${countText(selected)}`,
			selected: countText(selected),
			analyzed: restText(selected, dropped, rules),
		};
	});
}

function flowOf(result: AnalysisResult, { where, onePerPerson }: AnalysisSpec, rules: Rules) {
	const { kind, flow } = result;
	if (flow === undefined) return undefined;
	return {
		kind,
		selection: JSON.stringify([[where ?? []].flat(), onePerPerson]),
		cohort: flow.records,
		selected: flow.selected,
		excluded: flow.exclusions.map(({ records }) => records),
		dropped: flow.dropped.map((step) => {
			const isBounded =
				step.reasons[0]!.cause === "excluded_site" && boundOnExcluded(result, step.records, rules);
			return isBounded || isFewDropped(step, rules) ? null : step.records;
		}),
	};
}

/** A few persons may have any number of records, so they leave only an upper bound. */
function restText(total: number, steps: Steps, { setting }: Rules): string {
	const rest = total - sumOf(steps.map((count) => count ?? 0));
	const hidden = steps.filter((count) => count === null).length;
	if (hidden === 0) return countText(rest);
	if (setting.hasPersons) return `<${countText(rest)}`;
	return `${countText(Math.max(0, rest - hidden * (setting.smallestCell - 1)))}–${countText(rest - hidden)}`;
}

/** The size of a group or a site. It is rounded if the whole is bounded. */
export function partText(count: number, { sizes, setting: { smallestCell } }: Rules): string {
	return sizes ? `≈${countText(smallestCell * Math.round(count / smallestCell))}` : countText(count);
}

export function sizeNotes({ sizes }: Rules): string[] {
	return sizes
		? [
				"Sizes are bounded or rounded, because another analysis's total would show how few records were left out.",
			]
		: [];
}

/** Removes what restates a bounded size: a linear model's sums of squares, beside its residual variance. */
export function withoutSize(answer: AnalysisAnswer, { sizes }: Rules): AnalysisAnswer {
	if (!sizes || "refused" in answer) return answer;
	if (answer.kind !== "glm" || answer.family !== "gaussian") return answer;
	const { deviance: _, nullDeviance: __, ...fit } = answer;
	return fit;
}

/** Whether the degrees of freedom of t and F would restate a bounded size. Those of clusters do not. */
export function hidesDegrees(answer: AnalysisAnswer, { sizes }: Rules): boolean {
	return sizes !== undefined && !("errorClusters" in answer);
}
