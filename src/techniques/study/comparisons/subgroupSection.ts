/** Arranges the subgroups' effects for their table and their forest plot. */
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Coefficient } from "../contract/answer.ts";
import { findColumn } from "../formula/columns.ts";
import { type Context, findLabels, labelOf, levelLabel } from "../presentation/context.ts";
import { createEffectFormat, effectName } from "../presentation/fitSection.ts";
import { pText } from "../presentation/numbers.ts";
import { termLabeler, termRows } from "../presentation/termRows.ts";
import { termLabel } from "../presentation/termSection.ts";
import type { ComparedFit, LevelCount } from "./result.ts";

interface SubgroupRow {
	readonly label: string;
	/** Absent for a heading. The first row is for all records. */
	readonly counts?: LevelCount | undefined;
	readonly coefficient?: Coefficient | undefined;
	readonly effectText: string;
	readonly pText: string;
}

export interface SubgroupView {
	readonly title: string;
	readonly rows: readonly SubgroupRow[];
}

/** Returns one view for each coefficient of the effect. */
export function listSubgroupViews(fit: ComparedFit, context: Context): SubgroupView[] {
	if (fit.subgroups === undefined) return [];
	const { effect, by } = fit.subgroups;
	const own = termRows(fit, context).filter((row) => row.term === effect);
	const [heading, reference] = ["factor", "reference"].map(
		(kind) => own.find((row) => row.kind === kind)?.label,
	);
	const labelTerm = termLabeler(fit, context);
	const subjectOf = (term: string, column = term) => (findLabels(term, context) ? term : column);
	const labelVariable = (name: string) => {
		const label = labelOf(name, context);
		return label === name && !findColumn(context.setting, name) ? labelTerm(name) : label;
	};
	const total = countAllRecords(fit, context);

	return own.flatMap((row) => {
		if (!("coefficient" in row)) return [];
		const overall = row.coefficient;
		const select = (all: readonly Coefficient[]) => all.find(({ term }) => term === overall.term);
		const format = createEffectFormat([
			overall,
			...by.flatMap(({ levels }) => levels.flatMap((one) => select(one.coefficients) ?? [])),
		]);

		const rows = by.flatMap(({ term, column, levels, interaction }): SubgroupRow[] => [
			{
				label: labelVariable(subjectOf(term, column)),
				effectText: "",
				pText: pText(interaction?.pValue),
			},
			...levels.map(({ coefficients, ...counts }) => {
				const coefficient = select(coefficients)!;
				const label = levelLabel(subjectOf(term, column), counts.level, context);
				return { label, counts, coefficient, effectText: format(coefficient), pText: "" };
			}),
		]);
		const subject = heading === undefined ? row.label : `${heading}, ${row.label} versus ${reference}`;
		return {
			title: `${effectName(fit)}s by subgroup: ${subject}`,
			rows: [
				{ label: "All records", counts: total, coefficient: overall, effectText: format(overall), pText: "" },
				...rows,
			],
		};
	});
}

/** Returns only counts that are printed elsewhere, or that are the sums of printed ones. */
function countAllRecords(fit: ComparedFit, context: Context): LevelCount {
	const variables = fit.subgroups!.by.map(({ levels }) => levels);
	// A variable with missing values covers fewer records than the model.
	const complete = variables.filter((levels) => addCounts("all", levels).records === fit.records);
	const total = { level: "all", records: context.size ? null : fit.records };
	const events = context.statesEvents && "events" in fit ? fit.events : undefined;
	const stated = typeof events === "number" && !context.events ? events : null;
	const summed = complete
		.map((levels) => addCounts("all", levels).events)
		.find((one) => typeof one === "number");

	const hasEvents = variables.flat().some((one) => "events" in one);
	return { ...total, ...(hasEvents && { events: summed ?? stated }) };
}

/** A sum is hidden if one of its parts is. */
function addCounts(level: string, parts: readonly LevelCount[]): LevelCount {
	const add = (counts: readonly (number | null | undefined)[]) =>
		counts.every((one) => typeof one === "number") ? sumOf(counts) : null;
	return {
		level,
		records: add(parts.map(({ records }) => records)),
		...(parts.some((one) => "events" in one) && { events: add(parts.map(({ events }) => events)) }),
	};
}

/** Says what the effects are adjusted for. */
export function describeSubgroups(fit: ComparedFit, context: Context): string[] {
	if (fit.subgroups === undefined) return [];
	const { effect } = fit.subgroups;
	const others = (fit.terms ?? [])
		.filter(({ term }) => term !== effect)
		.map(({ term }) => termLabel(term, fit.splines ?? [], context));
	const effects = `The ${effectName(fit).toLowerCase()}s by subgroup`;
	if (others.length === 0) return [`${effects} are not adjusted, because the model has no other terms.`];
	// Labels often have commas.
	return [`${effects} are adjusted for the model's other terms: ${others.join("; ")}.`];
}
