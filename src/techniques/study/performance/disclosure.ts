/** What the exact sums of a model's performance reveal, for approvers and for the local trial. */
import type { ScoredRows } from "#src/learning/performance/localRows.ts";
import type { PooledQuestion } from "#src/learning/performance/pooled/settings.ts";
import type { SpecWithKind, SumsItem } from "../contract/kind.ts";
import type { Quantity, Summed } from "../contract/summed.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { columnOf, findColumn } from "../formula/columns.ts";
import { summedColumn, summedModel } from "../summedSets.ts";
import { type Evaluation, isComplete, prepareEvaluation } from "./evaluation.ts";
import type { PerformanceSpec } from "./keys.ts";

const hasSites = ({ spec }: SpecWithKind) => (spec as PerformanceSpec).sites === true;

export const performanceSums: SumsItem = {
	id: "performance_sums",
	describe(analyses, setting) {
		const listsTimes = analyses.some(({ spec }) => (spec as PerformanceSpec).revealTimes);
		return [
			`for each model's performance, a histogram of its predictions, and the outcomes in each range of predictions that holds at least ${setting.smallestCell} records or persons, with counts however small`,
			...(listsTimes
				? [
						"with `revealTimes`, the approximate time and the event of single records, with their range of predictions",
					]
				: []),
			...(analyses.some(({ spec }) => (spec as PerformanceSpec).by !== undefined)
				? ["for subgroups, also the outcomes in ranges that hold fewer"]
				: []),
			...(analyses.some(hasSites)
				? ["each organization's own numbers of records and events and its performance, by name"]
				: []),
		].join("; ");
	},
	showsOwnTotals: hasSites,
};

export function listRevealed(spec: PerformanceSpec, setting: StudySetting): string[] {
	const { question, by } = prepareEvaluation(spec, setting);
	const cell = `${setting.smallestCell} records or persons`;
	return [
		"the numbers of records and persons, also with each outcome, even if the analysis is then refused",
		`a histogram of each prediction without its outcomes, with counts however small: by order of magnitude and between the thresholds and hundredths, and with one more digit wherever a range holds twice ${cell}`,
		...listTaskSums(question, cell),
		"a sum of the records' ranks within their bins for each AUC and concordance, the sums of each step of each calibration fit, and of each record's or person's squared influence on each figure",
		"the outcome of a record whose prediction lies far from all others, because it dominates these sums; and that of a record between the edges of two analyses' bins, which differ if their thresholds or predictions do. Neither the guards nor the local trial rule these out",
		...(by
			? [
					`the numbers of records and persons with each outcome at each level of ${by.name}, even if it has only one`,
					`all of this but the first histogram for each subgroup of ${by.name}, after small ones are joined; and, however small, each subgroup's counts in the bins of all records and by outcome between their cuts. Differences between these tables can cover a single record`,
				]
			: []),
		...(spec.sites
			? [
					`for each organization by name, whether it has fewer than ${cell}, or a few with some outcome; if not, its numbers of records and events, its discrimination and its calibration intercept and slope, with their standard errors. Subtracting these from the totals gives the counts of the organizations that are too small`,
				]
			: []),
	];
}

function listTaskSums(question: PooledQuestion, cell: string): string[] {
	if (question.task === "regression")
		return [
			"how many records have an outcome or a prediction at each order of magnitude from the median prediction",
			`the sums of the predictions, the outcomes, the errors and their squares and products, and for up to ten groups of at least ${cell} the sums of the predictions, the outcomes and their squares`,
		];
	const bins = `in bins of predictions that each hold at least ${cell}, the number with each outcome, however small, and the sum of the logits`;
	if (question.task === "classification")
		return [
			bins,
			"the sums of the predictions, the squared errors and the log losses, and the number of correct predictions, also if the answer withholds it",
		];
	return [
		"the events and censored records between the horizons and exactly at each, however few",
		question.revealTimes
			? "a histogram of the times, which can show the leading digits of a single record's time"
			: `a histogram of the times, by order of magnitude and halved wherever a range holds twice ${cell}, with counts however small. Its ranges are joined into intervals of that many, which the horizons divide`,
		`the events, censored records and late entries in a table of up to 320 intervals of time by up to 48 bins of scores, and by the calibration groups of each horizon. A bin or group holds at least ${cell}, but a cell often holds one record`,
		`for each horizon, ${bins}, also weighted to undo censoring, and the sums of the predictions and the squared errors`,
	];
}

/** One set holds the complete rows. With subgroups, another holds those that have one. */
export function listSummedSets(spec: PerformanceSpec, setting: StudySetting): Summed[] {
	const evaluation = prepareEvaluation(spec, setting);
	const { source, by } = evaluation;
	const own = listQuantities(spec, evaluation, setting);
	// A large coefficient makes a term's few records stand out in the log loss, so the terms are tried as those of a fit.
	const terms = source.design
		? summedModel(source.design, {}).quantities.slice(source.design.time ? 2 : 1)
		: [];
	const all = { columns: source.columns, quantities: [...own, ...terms], gives: "means" as const };
	if (by === undefined) return [all];

	const levels = summedColumn(columnOf(setting, by.name), {
		...by,
		columns: [by.name],
	}).quantities.slice(-by.levels.length);
	const isOwn = source.columns.includes(by.name);
	const grouped = {
		subject: { column: by.name },
		columns: isOwn ? source.columns : [...source.columns, by.name],
		by: isOwn ? [] : [by.name],
		quantities: [...all.quantities, ...levels],
	};
	return [all, grouped];
}

function listQuantities(spec: PerformanceSpec, { source }: Evaluation, setting: StudySetting): Quantity[] {
	const { outcomeColumn, subject, predicts } = source;
	const cache = new WeakMap<StudyTable, ScoredRows>();
	const quantify = (
		name: string,
		read: (rows: ScoredRows) => Float64Array,
		groups: number[] = [],
	): Quantity => ({
		name,
		column: findColumn(setting, name)?.name,
		groups,
		values(table) {
			const rows = cache.getOrInsertComputed(table, () => source.score(table));
			return read(rows).map((value, row) => (isComplete(rows, row) ? value : Number.NaN));
		},
	});
	const define = (quantity: Quantity, definition: unknown = spec.coefficients ?? spec.score) => ({
		...quantity,
		definition,
	});
	const predict = (output: number, suffix = "") =>
		define(quantify(`${subject}${suffix}`, ({ predictions }) => predictions[output]!));
	const outcome = (groups?: number[]) => quantify(outcomeColumn, ({ outcomes }) => outcomes, groups);

	if (predicts.task === "regression") return [outcome(), predict(0)];
	if (predicts.task === "survival")
		return [
			define(
				{
					...quantify("the time", ({ times }) => times!),
					listed: { step: undefined, isSingle: spec.revealTimes },
				},
				spec.coefficients?.formula ?? spec.outcome,
			),
			outcome([0, 1]),
			define(quantify(subject, ({ scores }) => scores!)),
			// The risks all follow from the score. Several such curves would give the highest score a leverage near 1.
			...predicts.horizons.map((time, output) => predict(output, ` at time ${time}`)).slice(-1),
		];
	if (predicts.classes.length === 2) return [outcome([0, 1]), predict(0)];
	return predicts.classes.flatMap((name, output) => [
		{
			...quantify(
				`${outcomeColumn} = ${name}`,
				({ outcomes }) => outcomes.map((own) => Number(own === output)),
				[1],
			),
			column: findColumn(setting, outcomeColumn)?.name,
		},
		predict(output, ` for ${name}`),
	]);
}
