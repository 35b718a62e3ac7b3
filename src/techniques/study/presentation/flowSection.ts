/** The cohort flow of an analysis, as a table, a figure, tidy rows and words. */
import type { Figure } from "../../../charts/figure.ts";
import { type FlowStage, flowChart } from "../../../charts/flowChart.ts";
import { listText } from "../../../jobs/results/methods.ts";
import { capitalized, type PrintedTable } from "../../../jobs/results/presentation.ts";
import type { AnalysisAnswer, AnalysisResult, CohortFlow, DropReason } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { type Context, labelOf } from "./context.ts";
import { countText } from "./numbers.ts";

const CAUSES: Record<DropReason["cause"], (subject: string) => string> = {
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
	const caption = `A record is counted at the first step that leaves it out. A condition on a missing value does not hold. Reasons that apply to fewer than ${context.setting.smallestCell} records or persons are joined with others.`;
	return [{ title: "Cohort flow", caption, svg: flowChart(stages) }];
}

function stagesOf({ flow, records }: AnalysisResult, context: Context): FlowStage[] {
	if (flow === undefined) return [];
	const { smallestCell, hasPersons } = context.setting;
	const few = hasPersons ? `of <${smallestCell} persons` : `<${smallestCell}`;
	const excluded = exclusionsOf(flow, context.spec).map((one) => ({
		label: `Excluded: ${one.text}`,
		count: one.records === null ? few : countText(one.records),
	}));
	const incomplete = flow.dropped.map(({ reasons, records }) => ({
		label: `Dropped: ${reasons.map(({ cause, subject = "" }) => CAUSES[cause](labelOf(subject, context))).join(", or ")}`,
		count: countText(records),
	}));

	const cohort = flow.records === null ? `>${countText(flow.selected)}` : countText(flow.records);
	const stages = [
		{ label: "In the cohort", count: cohort, leaving: excluded },
		{
			label: excluded.length > 0 ? "Selected" : "In the cohort",
			count: countText(flow.selected),
			leaving: incomplete,
		},
	];
	return [
		...stages.filter(({ leaving }) => leaving.length > 0),
		{ label: "Analyzed", count: countText(records), leaving: [] },
	];
}

function exclusionsOf({ exclusions }: CohortFlow, { where = [], onePerPerson }: AnalysisSpec) {
	const steps = [
		...[where].flat().map((condition) => `not (${condition})`),
		...(onePerPerson ? [`not a person's ${orderText(onePerPerson)}`] : []),
	];
	return exclusions.map((one) => ({ text: steps.splice(0, one.steps).join(", or "), records: one.records }));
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

export function flowRows(answer: AnalysisAnswer, spec: AnalysisSpec) {
	const flow = "refused" in answer ? undefined : answer.flow;
	if (flow === undefined) return [];
	const excluded = exclusionsOf(flow, spec).map(({ text, records }) => ({
		quantity: "excluded",
		estimate: records,
		note: text,
	}));
	return [
		...(excluded.length > 0 ? [{ quantity: "cohort", estimate: flow.records }, ...excluded] : []),
		...flow.dropped.map(({ reasons, records }) => ({
			quantity: "droppedByCause",
			estimate: records,
			note: reasons.map(({ cause, subject = "" }) => CAUSES[cause](subject)).join(", or "),
		})),
	];
}
