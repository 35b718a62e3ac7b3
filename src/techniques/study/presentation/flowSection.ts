/** The cohort flow of an analysis, as a table, a figure, tidy rows and words. */
import type { Figure } from "#src/charts/figure.ts";
import { type FlowStage, flowChart } from "#src/charts/flowChart.ts";
import { listText } from "#src/jobs/results/methods.ts";
import { capitalized, type PrintedTable } from "#src/jobs/results/presentation.ts";
import type { AnalysisAnswer, AnalysisResult, CohortFlow, DropReason } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { type Context, labelOf } from "./context.ts";
import { countText } from "./numbers.ts";
import { fewText, isAtExcludedSites } from "./smallCells.ts";

const CAUSES: Record<DropReason["cause"], (subject: string) => string> = {
	excluded_site: () => "at excluded sites",
	missing: (subject) => `${subject} is missing`,
	unlisted: (subject) => `${subject} is unlisted`,
	not_a_level: (subject) => `${subject} is not a level`,
	not_finite: (subject) => `${subject} is not finite`,
	negative: (subject) => `${subject} is negative`,
	bad_start: (subject) => `${subject} is out of range or not before the stop`,
	after_horizon: (subject) => `${subject} is not before the horizon`,
	no_weight: (subject) => `${subject} gives no weight`,
	other: () => "the method cannot use the record",
};

/** Returns, for each analysis, the index of the first earlier one that has the same flow. */
export function repeatedFlows(
	answers: readonly AnalysisAnswer[],
	contexts: readonly Context[],
): (number | undefined)[] {
	const flows = answers.map((one, at) => {
		const stages = "refused" in one ? [] : stagesOf(one, contexts[at]!);
		return stages.length < 2 ? undefined : JSON.stringify(stages);
	});
	return flows.map((flow, at) =>
		flow !== undefined && flows.indexOf(flow) < at ? flows.indexOf(flow) : undefined,
	);
}

/** Returns no table if every record was used. */
export function flowTables(result: AnalysisResult, context: Context): PrintedTable[] {
	const stages = stagesOf(result, context);
	if (stages.length < 2) return [];

	const rows = stages.flatMap(({ label, count, leaving }) => [
		{ cells: [label, "", count], isIndented: false },
		...leaving.map((one) => ({ cells: [one.label, one.count, ""], isIndented: true })),
	]);
	return [
		{
			title: "Cohort flow",
			columns: ["Step", "Left out", "Records"],
			rows: rows.map(({ cells }) => cells),
			indented: rows.flatMap(({ isIndented }, at) => (isIndented ? [at] : [])),
		},
	];
}

export function flowFigures(answer: AnalysisAnswer, context: Context): Figure[] {
	const stages = "refused" in answer ? [] : stagesOf(answer, context);
	if (stages.length < 2) return [];
	const caption = `Each excluded record is counted at the first step that excludes it. A condition that cannot be evaluated because of a missing value counts as not met. A step that excludes fewer than ${context.setting.smallestCell} records or persons is merged with an adjacent step. If there is no such step, its count is hidden, and the totals ${context.flowTexts ? "on one side of it are" : "above it are lower"} bounds.`;
	return [{ title: "Cohort flow", caption, svg: flowChart(stages) }];
}

function stagesOf(result: AnalysisResult, context: Context): FlowStage[] {
	const { flow, records } = result;
	if (flow === undefined) return [];
	const { size, flowTexts } = context;
	const writeCount = ({ records, range }: { records: number | null; range: string | undefined }) =>
		range ?? (records === null ? fewText(context) : countText(records));
	const excluded = exclusionsOf(flow, context).map((one) => ({
		label: `Excluded: ${one.text}`,
		count: writeCount(one),
	}));
	const dropped = droppedOf(result, context, (subject) => labelOf(subject, context));
	const incomplete = dropped.map((one) => ({
		label: `${one.isAtSites ? "Excluded" : "Dropped"}: ${one.text}`,
		count: one.bound ? `>${countText(one.bound)}` : writeCount(one),
	}));

	// A total counts only the steps that are shown, so it says nothing more.
	const totalText = (
		steps: readonly { readonly records: number | null; readonly bound?: number | undefined }[],
	) =>
		(steps.some((one) => one.records === null) ? ">" : "") +
		countText(steps.reduce((sum, one) => sum + (one.records ?? one.bound ?? 0), records));
	const cohort = flowTexts?.cohort ?? totalText([...flow.exclusions, ...dropped]);
	const stages = [
		{ label: "In the cohort", count: cohort, leaving: excluded },
		{
			label: excluded.length > 0 ? "Selected" : "In the cohort",
			count: flowTexts?.selected ?? totalText(dropped),
			leaving: incomplete,
		},
	];
	return [
		...stages.filter(({ leaving }) => leaving.length > 0),
		{ label: "Analyzed", count: size ?? countText(records), leaving: [] },
	];
}

function droppedOf(result: AnalysisResult, context: Context, nameOf: (subject: string) => string) {
	return (result.flow?.dropped ?? []).map((step, at) => {
		const texts = step.reasons.map(({ cause, subject = "" }) => CAUSES[cause](nameOf(subject)));
		const isAtSites = isAtExcludedSites(step);
		const range = context.flowTexts?.dropped[at];
		const mayHaveMore = step.records === null && range === undefined && !isAtSites;
		const text = [...texts, ...(mayHaveMore ? ["another reason"] : [])].join(", or ");
		return { isAtSites, text, records: step.records as number | null, range, bound: step.moreThan };
	});
}

function exclusionsOf(
	{ exclusions }: CohortFlow,
	{ spec: { where = [], onePerPerson }, flowTexts }: Context,
) {
	const conditions = [where].flat();
	return exclusions.map(({ steps, records }, at) => {
		const unmet = conditions.splice(0, steps);
		const texts = [
			...(unmet.length > 0 ? [unmetText(unmet)] : []),
			...(onePerPerson && unmet.length < steps ? [`not a person's ${orderText(onePerPerson)}`] : []),
		];
		return { text: texts.join(", or "), records, range: flowTexts?.exclusions[at] };
	});
}

function unmetText(conditions: readonly string[]): string {
	if (conditions.length === 1) return `does not meet ${conditions[0]}`;
	return `does not meet ${conditions.length === 2 ? "both" : "all of"} ${listText(conditions.map((text) => `(${text})`))}`;
}

function orderText(order: NonNullable<AnalysisSpec["onePerPerson"]>): string {
	return "first" in order ? `first record by ${order.first}` : `last record by ${order.last}`;
}

/** Such as `records where age > 50`. Undefined for an analysis of the whole cohort. */
export function selectionText({ where, onePerPerson }: AnalysisSpec): string | undefined {
	const conditions = [where ?? []].flat();
	const enclosed = conditions.length > 1 ? conditions.map((text) => `(${text})`) : conditions;
	const records = where && `records where ${listText(enclosed)}`;
	if (onePerPerson === undefined) return records;
	return `each person's ${orderText(onePerPerson)} at each organization${records ? `, among the ${records}` : ""}`;
}

export function selectionSentences({ spec }: Context): string[] {
	const text = selectionText(spec);
	return text === undefined ? [] : [`${capitalized(text)}.`];
}

export function flowRows(answer: AnalysisAnswer, context: Context) {
	if ("refused" in answer || answer.flow === undefined) return [];
	const { flow } = answer;
	const [excluded, dropped] = [exclusionsOf(flow, context), droppedOf(answer, context, String)];
	const rowOf = (quantity: string, { text, records, range }: (typeof excluded | typeof dropped)[number]) =>
		range
			? { quantity, estimate: null, note: `${text}: ${range}` }
			: { quantity, estimate: records, note: text };

	return [
		...(excluded.length > 0
			? [{ quantity: "cohort", estimate: flow.records, note: context.flowTexts?.cohort }]
			: []),
		...excluded.map((step) => rowOf("excluded", step)),
		...dropped.map((step) => rowOf("droppedByCause", step)),
	];
}
