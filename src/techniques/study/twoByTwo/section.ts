/** The tables and the methods sentence of two-by-two tables. */
import { findHiddenCounts, listGroupCounts } from "../cells/shownCounts.ts";
import type { Estimate } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import { labelOf, levelLabel } from "../presentation/context.ts";
import { createEstimateFormat, estimateText, NO_VALUE, percentText, pText } from "../presentation/numbers.ts";
import { cellText, HIDDEN, hiddenNotes } from "../presentation/smallCells.ts";
import { poolStrata } from "./measures.ts";
import type { ExposureGroup, TwoByTwo } from "./twoByTwo.ts";

export const twoByTwoCells: SmallCells<TwoByTwo> = {
	listCounts: (result) => ({
		...listGroupCounts(result),
		hasFineEstimates: result.groups.some(({ mantelHaenszel }) => mantelHaenszel),
	}),
	hideFields(result, rules) {
		const { hidesRecords, hidesEvents } = findHiddenCounts(result, rules);
		// The measures give the counts, even when they are rounded.
		const groups = result.groups.map(({ crude, ...one }) => ({
			...one,
			...(hidesEvents &&
				one.mantelHaenszel && { mantelHaenszel: { ...poolStrata([]), strata: one.mantelHaenszel.strata } }),
			...(hidesRecords && { records: null }),
			...(hidesEvents ? { events: null } : crude && { crude }),
		}));
		return { groups };
	},
};

export const twoByTwoPresentation: KindPresentation<AnalysisSpec, TwoByTwo> = {
	title: () => "Two-by-two table",
	plainName: () => "counts of an outcome by group",
	section(result, context) {
		const { groups } = result;
		const nameOf = ({ group }: ExposureGroup) => levelLabel(result.by, group, context);
		const heading = labelOf(result.by, context);

		const counts = groups.map((one) => {
			const { records, events } = one;
			const risk = events === null ? HIDDEN : percentText(events / records);
			return [nameOf(one), cellText(records), cellText(events), risk];
		});
		const measures = groups.slice(1).flatMap((one) => {
			const label = `${nameOf(one)} versus ${nameOf(groups[0]!)}`;
			return listMeasures(one, groups).map((cells) => [label, ...cells]);
		});
		return {
			summary: [`Formula: ${result.formula}. The event is ${result.eventLevel}.`],
			tables: [
				{ title: "Events by group", columns: [heading, "Records", "Events", "Percent"], rows: counts },
				{
					title: "Measures of association",
					columns: [heading, "Measure", "Estimate (95% CI)", "p"],
					rows: measures,
				},
			],
			notes: hiddenNotes([...counts, ...measures], context),
		};
	},
	method: ({ by, groups }, context) =>
		`compared the groups of ${labelOf(by, context)} by crude risk differences, risk ratios and odds ratios, with Wald intervals and the chi-squared test with continuity correction${
			groups.some(({ mantelHaenszel }) => mantelHaenszel)
				? ". We pooled the strata by the Mantel-Haenszel odds ratio, with the Robins-Breslow-Greenland interval and the Cochran-Mantel-Haenszel test with continuity correction, and tested homogeneity by the Breslow-Day test with Tarone's correction"
				: ""
		}`,
	statesEvents: true,
};

/** Returns the name, the estimate and the p-value of each measure of one group. */
function listMeasures({ crude, mantelHaenszel }: ExposureGroup, all: readonly ExposureGroup[]): string[][] {
	const ratios = all.flatMap((one) =>
		[one.crude?.riskRatio, one.crude?.oddsRatio, one.mantelHaenszel?.oddsRatio].flatMap(
			(ratio) => ratio ?? [],
		),
	);
	const format = createEstimateFormat(ratios, true);
	const writeRatio = (ratio: Estimate | undefined) => {
		if (ratio === undefined) return HIDDEN;
		return ratio.estimate === null ? NO_VALUE : format(ratio);
	};

	const rows = [
		["Risk difference, percentage points", crude ? writePoints(crude.riskDifference) : HIDDEN, ""],
		["Risk ratio", writeRatio(crude?.riskRatio), ""],
		["Odds ratio", writeRatio(crude?.oddsRatio), crude ? pText(crude.test?.pValue) : HIDDEN],
	];
	if (mantelHaenszel === undefined) return rows;
	const { oddsRatio, strata, test, homogeneity } = mantelHaenszel;
	const name = `Mantel-Haenszel odds ratio (strata: ${strata})`;
	if (crude === undefined && test === undefined) return [...rows, [name, HIDDEN, HIDDEN]];
	return [
		...rows,
		[name, writeRatio(oddsRatio), pText(test?.pValue)],
		["Homogeneity of the odds ratios", "", pText(homogeneity?.pValue)],
	];
}

function writePoints({ estimate, lower, upper }: Estimate): string {
	const scale = (value: number | null) => value && 100 * value;
	const points = { estimate: scale(estimate), lower: scale(lower), upper: scale(upper) };
	return estimateText(points, false);
}
