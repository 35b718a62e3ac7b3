/** The tables of crude and adjusted effects and of subgroups, with their notes and their methods. */
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import { listText } from "#src/jobs/results/methods.ts";
import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import type { Coefficient, HypothesisTest } from "../contract/answer.ts";
import type { Context, KindPresentation } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";
import { createEffectFormat, effectName, INTERCEPT, referenceText } from "../presentation/fitSection.ts";
import { NO_VALUE, pText } from "../presentation/numbers.ts";
import { cellText, hiddenNotes } from "../presentation/smallCells.ts";
import { type TermRow, termRows } from "../presentation/termRows.ts";
import { termLabel } from "../presentation/termSection.ts";
import type { ComparedFit, FurtherFit, LevelCount } from "./result.ts";
import { describeSubgroups, listSubgroupViews, type SubgroupView } from "./subgroupSection.ts";

export function extendPresentation<Spec, Result extends ComparedFit>(
	own: KindPresentation<Spec, Result>,
): KindPresentation<Spec, Result> {
	return {
		...own,
		section(fit, context) {
			const section = own.section(fit, context);
			const tables = listTables(fit, context);
			const notes = [
				...describeComparisons(fit, context),
				...describeSubgroups(fit, context),
				...hiddenNotes(
					tables.flatMap(({ rows }) => rows),
					context,
				),
			];
			// Clients read the terms' labels from the first table.
			return {
				...section,
				tables: section.tables.toSpliced(1, 0, ...tables),
				notes: [...section.notes, ...notes],
			};
		},
		method: (fit, context) => [own.method(fit, context), ...describeMethods(fit, context)].join(". "),
		diagnose: (fit, spec, earlier) => [...(own.diagnose?.(fit, spec, earlier) ?? []), ...listWarnings(fit)],
	};
}

function listTables(fit: ComparedFit, context: Context): PrintedTable[] {
	return [
		...(fit.crude || fit.levelCounts?.length ? [tabulateEffects(fit, context)] : []),
		...listSubgroupViews(fit, context).map((view) => tabulateSubgroups(view, fit)),
	];
}

/** Returns the titles of the columns of counts, and a function that fills them. */
function createCountColumns(all: readonly LevelCount[]) {
	const hasEvents = all.some((one) => "events" in one);
	const titles = all.length === 0 ? [] : ["Records", ...(hasEvents ? ["Events"] : [])];
	const fill = (level: LevelCount | undefined) =>
		titles.map((_, at) =>
			level === undefined ? "" : cellText((at === 0 ? level.records : level.events) ?? null),
		);
	return { titles, fill };
}

function tabulateEffects(fit: ComparedFit, context: Context): PrintedTable {
	const { crude, levelCounts = [], splines = [] } = fit;
	const counts = createCountColumns(levelCounts.flatMap(({ levels }) => levels));
	const adjusted = { coefficients: fit.coefficients, tests: fit.terms ?? [] };
	const models = crude
		? [{ coefficients: crude.flatMap(({ coefficients }) => coefficients), tests: crude }, adjusted]
		: [adjusted];
	const format = createEffectFormat(models.flatMap(({ coefficients }) => coefficients));

	const rows = joinSplines(termRows(fit, context), fit).filter(
		(row) => !("coefficient" in row) || row.coefficient.term !== INTERCEPT,
	);
	const fillModel = (
		row: TermRow,
		model: {
			coefficients: readonly Coefficient[];
			tests: readonly { term: string; test?: HypothesisTest }[];
		},
	) => {
		if (row.kind === "reference") return [referenceText(fit), ""];
		if (!("coefficient" in row)) {
			const test = model.tests.find(({ term }) => term === row.term)?.test;
			return ["", test !== undefined && test.degreesOfFreedom[0]! > 1 ? pText(test.pValue) : ""];
		}
		const coefficient = model.coefficients.find(({ term }) => term === row.coefficient.term);
		return coefficient ? [format(coefficient), pText(coefficient.pValue)] : [NO_VALUE, NO_VALUE];
	};

	const effect = effectName(fit);
	const names = crude ? [`Crude ${effect.toLowerCase()}`, `Adjusted ${effect.toLowerCase()}`] : [effect];
	return {
		title: crude ? `Crude and adjusted ${effect.toLowerCase()}s` : `${effect}s with counts`,
		columns: ["Variable", ...counts.titles, ...names.flatMap((name) => [`${name} (95% CI)`, "p"])],
		rows: rows.map((row) => [
			row.kind === "factor" && splines.some(({ term }) => term === row.term)
				? termLabel(row.label, splines, context)
				: row.label,
			...counts.fill(
				levelCounts.find(({ term }) => term === row.term)?.levels.find(({ level }) => level === row.level),
			),
			...models.flatMap((model) => fillModel(row, model)),
		]),
		indented: rows.flatMap(({ kind }, at) => (kind === "level" || kind === "reference" ? [at] : [])),
	};
}

/** A spline's coefficients mean nothing one by one, so one row with their joint test replaces them. */
function joinSplines(rows: readonly TermRow[], { splines = [] }: ComparedFit): TermRow[] {
	return rows.flatMap((row): TermRow[] => {
		if (!("coefficient" in row)) return [row];
		const name = row.coefficient.term;
		const spline = splines.find(({ term }) => name.startsWith(term) && /^\d+$/.test(name.slice(term.length)));
		if (spline === undefined) return [row];
		return name === `${spline.term}1` ? [{ kind: "factor", label: spline.term, term: spline.term }] : [];
	});
}

function tabulateSubgroups({ title, rows }: SubgroupView, fit: ComparedFit): PrintedTable {
	const counts = createCountColumns(rows.flatMap(({ counts }) => counts ?? []));
	return {
		title,
		columns: ["Subgroup", ...counts.titles, `${effectName(fit)} (95% CI)`, "p for interaction"],
		rows: rows.map((row) => [row.label, ...counts.fill(row.counts), row.effectText, row.pText]),
		indented: rows.flatMap(({ counts }, at) => (counts && at > 0 ? [at] : [])),
	};
}

function describeComparisons({ crude, levelCounts, subgroups }: ComparedFit, { spec }: Context): string[] {
	return [
		crude &&
			"A crude model has one term, and the same records, strata, clusters, offset and weights as the adjusted model.",
		subgroups &&
			"Each subgroup variable has its own model, which adds the variable and its interaction with the effect to the formula. That model excludes the records in which the variable is missing.",
		(levelCounts || subgroups) &&
			spec.weights !== undefined &&
			"The counts of records and events are not weighted.",
	].filter((note) => typeof note === "string");
}

function describeMethods({ crude, subgroups }: ComparedFit, context: Context): string[] {
	const terms = listText(subgroups?.by.map(({ term }) => termLabel(term, [], context)) ?? []);
	return [
		crude &&
			"We estimated each term's crude effect from a model without the other terms, on the same records",
		subgroups &&
			`We estimated the effect of ${termLabel(subgroups.effect, [], context)} in subgroups by ${terms}, each from a model that added the variable and its interaction, and tested each interaction by a Wald test`,
	].filter((sentence) => typeof sentence === "string");
}

function listWarnings({ crude = [], subgroups }: ComparedFit): AnswerWarning[] {
	return [
		...groupWarnings(crude, ["The crude model of", "The crude models of"]),
		...groupWarnings(subgroups?.by ?? [], [
			"The model of the subgroups by",
			"The models of the subgroups by",
		]),
	];
}

/** Gives each warning or refusal once, with the terms of all models that have it. */
function groupWarnings(
	models: readonly (FurtherFit & { readonly term: string })[],
	[singular, plural]: readonly [string, string],
): AnswerWarning[] {
	const found = models.flatMap(({ term, refused, warnings = [] }) => [
		...(refused ? [{ term, isRefused: true, text: describeFinding(refused) }] : []),
		...warnings.map((one) => ({ term, isRefused: false, text: describeFinding(one) })),
	]);
	return [...Map.groupBy(found, ({ text }) => text)].map(([text, alike]) => {
		const terms = [...new Set(alike.map(({ term }) => term))];
		const [subject, verb] = terms.length === 1 ? [singular, "was"] : [plural, "were"];
		const outcome = alike[0]!.isRefused ? ` ${verb} refused` : "";
		return { code: "study.further_model", message: `${subject} ${listText(terms)}${outcome}: ${text}` };
	});
}
