/** The tidy rows and the figures of a model's performance. */
import { drawPerformance } from "#src/jobs/results/performance/figures.ts";
import { describeWithheld } from "#src/learning/performance/pooled/withheldText.ts";
import { type Estimate, MEASURES } from "#src/learning/performance/report.ts";
import type { Context, KindReport, TidyRow } from "../contract/presentation.ts";
import type { Figures, ModelPerformance } from "./result.ts";
import { nameGroup, showPerformance } from "./shown.ts";

const AT_THRESHOLD = [
	"positiveRate",
	"sensitivity",
	"specificity",
	"positivePredictiveValue",
	"negativePredictiveValue",
] as const;

/** The figures of all records, a subgroup, a site, a class or a horizon. */
interface Part
	extends Pick<
		Figures,
		"measures" | "calibration" | "thresholds" | "decisionCurve" | "classes" | "suppressed"
	> {
	readonly horizons?: readonly (Part & { readonly time: number })[];
	readonly records?: number;
	readonly persons?: number;
	readonly events?: number;
	readonly eventFree?: number;
}

export const performanceReport: KindReport<ModelPerformance> = {
	rows(result, context) {
		const { by, groups = [], bySite = [] } = result;
		const listPart = (group: string, part: Part) =>
			[...listCounts(part, context), ...listFigures(part, context)].map((row) => ({ ...row, group }));
		return [
			...listFigures(result, context),
			...groups.flatMap((group) => listPart(nameGroup(group, by!, context), group)),
			...bySite.flatMap((one) => {
				const group = context.nameOf(one.site);
				if ("measures" in one) return listPart(group, one);
				return { quantity: "withheld", group, note: "The site has too few records or outcomes." };
			}),
		];
	},
	startsWithCounts: true,
	figures: (result, context) => drawPerformance(showPerformance(result, context)),
};

function listCounts(given: Part, { countsOnlyPersons }: Context): TidyRow[] {
	const part = countsOnlyPersons ? { ...given, records: undefined, persons: given.records } : given;
	return (["records", "persons", "events", "eventFree"] as const).flatMap((quantity) =>
		part[quantity] === undefined ? [] : { quantity, estimate: part[quantity] },
	);
}

/** `term` is a threshold or the number of a calibration group, and `level` is a class. */
function listFigures(part: Part, context: Context): TidyRow[] {
	const {
		measures,
		calibration = [],
		thresholds = [],
		decisionCurve = [],
		classes = [],
		horizons = [],
	} = part;
	const sizeQuantity = context.setting.hasPersons ? "calibrationPersons" : "calibrationRecords";
	const listInner = (inner: Part, place: Partial<TidyRow>) =>
		[...listCounts(inner, context), ...listFigures(inner, context)].map((row) => ({ ...row, ...place }));
	return [
		...MEASURES.flatMap((name) => listEstimate(name, measures[name])),
		...calibration.flatMap(({ records, predicted, observed }, at) => [
			{ quantity: sizeQuantity, term: at + 1, estimate: records },
			{ quantity: "calibrationPredicted", term: at + 1, estimate: predicted },
			...listEstimate("calibrationObserved", observed, at + 1),
		]),
		...thresholds.flatMap((row) =>
			AT_THRESHOLD.flatMap((name) => listEstimate(name, row[name], row.threshold)),
		),
		...decisionCurve.flatMap(({ threshold, netBenefit, treatAll }) => [
			...listEstimate("netBenefit", netBenefit, threshold),
			{ quantity: "netBenefitOfTreatingAll", term: threshold, estimate: treatAll },
		]),
		...classes.flatMap((one) => listInner(one, { level: one.name })),
		...horizons.flatMap((one) => listInner(one, { time: one.time })),
		...describeWithheld(part.suppressed, context.setting.smallestCell).map((note) => ({
			quantity: "withheld",
			note,
		})),
	];
}

function listEstimate(quantity: string, estimate: Estimate | undefined, term?: number): TidyRow[] {
	if (estimate === undefined) return [];
	const { value, interval, standardError } = estimate;
	return [{ quantity, term, estimate: value, standardError, lower: interval[0], upper: interval[1] }];
}
