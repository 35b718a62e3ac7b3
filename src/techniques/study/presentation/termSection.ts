/** What a result says about whole terms: joint tests, the knots of splines, and the test of proportional hazards. */

import { dateText } from "#src/charts/scales.ts";
import { listText } from "#src/jobs/results/methods.ts";
import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import type { AnalysisAnswer, CoxFit, HypothesisTest } from "../contract/answer.ts";
import type { ModelTerms, SplineTerm, TermTest } from "../contract/modelTerms.ts";
import { findColumn } from "../formula/columns.ts";
import { quotedName } from "../formula/syntax.ts";
import { type Context, labelOf } from "./context.ts";
import { fixed, NO_VALUE, pText } from "./numbers.ts";
import { hidesDegrees } from "./sizes.ts";

type Described = ModelTerms & Partial<Pick<CoxFit, "proportionalHazards" | "errors">>;

const TIMES = { identity: "time", log: "the logarithm of time", km: "the Kaplan-Meier estimate" };
const PLACEMENTS = {
	formula: "",
	quantiles: " The interior knots are round numbers near the pooled quantiles.",
	even: " The interior knots are evenly spaced between the boundary knots, regardless of the distribution of the data.",
};

/** Any kind of analysis with a formula has its splines' knots. Only a fit has the other fields. */
function termsOf(answer: AnalysisAnswer): Described {
	if ("covariance" in answer) return answer;
	return { splines: (answer as Pick<ModelTerms, "splines">).splines ?? [] };
}

/** A term with one coefficient has its test in the table of coefficients. */
export function jointTerms({ terms = [] }: Described): TermTest[] {
	return terms.filter(({ test }) => test !== undefined && test.degreesOfFreedom[0]! > 1);
}

export function termTables(answer: AnalysisAnswer, context: Context): PrintedTable[] {
	const { splines = [], proportionalHazards: hazards } = termsOf(answer);
	const degrees = hidesDegrees(answer, context) ? 1 : 2;
	const labeled = ({ term, test }: TermTest) => testCells(termLabel(term, splines, context), test, degrees);
	const joint = jointTerms(termsOf(answer)).flatMap((one) => {
		const nonlinearity = splines.find(({ term }) => term === one.term)?.nonlinearity;
		return [labeled(one), ...(nonlinearity ? [testCells("Nonlinear part", nonlinearity, degrees)] : [])];
	});

	const isF = jointTerms(termsOf(answer)).some(({ test }) => test!.degreesOfFreedom.length > 1);
	const tables: PrintedTable[] = [];
	if (joint.length > 0)
		tables.push({
			title: "Joint Wald tests",
			columns: ["Term", isF ? "F" : "Chi-squared", "df", "p"],
			rows: joint,
			indented: joint.flatMap(([label], at) => (label === "Nonlinear part" ? [at] : [])),
		});
	if (hazards !== undefined)
		tables.push({
			title: `Tests of proportional hazards, against ${TIMES[hazards.transform]}`,
			columns: ["Term", "Chi-squared", "df", "p"],
			rows: [...hazards.terms.map(labeled), testCells("All terms", hazards.global)],
		});
	return tables;
}

export function testCells(label: string, test: HypothesisTest | undefined, shownDegrees = 2): string[] {
	return [
		label,
		fixed(test?.statistic, 2),
		test?.degreesOfFreedom
			.slice(0, shownDegrees)
			.map((degrees) => Number(degrees.toFixed(1)))
			.join(", ") ?? NO_VALUE,
		pText(test?.pValue),
	];
}

/** Replaces each spline's call, which can be long, and each column that has a label. */
export function termLabel(term: string, splines: readonly SplineTerm[], context: Context): string {
	const short = splines.reduce(
		(text, { term: call, variable }) => text.replaceAll(call, () => `${labelOf(variable, context)} (spline)`),
		term,
	);
	const labelOfName = (written: string) =>
		labelOf(
			context.setting.columns.find(({ name }) => quotedName(name) === written)?.name ?? written,
			context,
		);
	// A name in backticks may have a colon.
	const parts = (short.match(/(?:`(?:[^`\\]|\\.)*`|[^:])+/g) ?? []).map((part) =>
		labelOfName(part).replace(/(?<=^\w+\()[^()]+(?=\)$)/, labelOfName),
	);
	return parts.join(":") === short ? short : parts.join(" × ");
}

export function termNotes(answer: AnalysisAnswer, context: Context): string[] {
	const described = termsOf(answer);
	const { terms = [], splines = [], proportionalHazards, errors } = described;
	const notes = splines.map(
		(spline) =>
			`${spline.term} is ${splineText(spline, context)}.${PLACEMENTS[spline.placement]} Its coefficients cannot be interpreted individually.`,
	);
	if (jointTerms(described).length > 0 && terms.some(({ term }) => term.includes(":")))
		notes.push(
			"A term that is part of an interaction is tested where the other term in the interaction is 0 or at its reference level.",
		);
	if (proportionalHazards !== undefined)
		notes.push("A small p-value suggests that a hazard ratio changes with time.");
	if (proportionalHazards !== undefined && errors !== "model")
		notes.push(
			"As in R, the tests of proportional hazards do not use the robust errors: they treat every record and unit of weight as independent.",
		);
	return notes;
}

/** Returns sentences for the methods paragraph. */
export function termMethods(answer: AnalysisAnswer, context: Context): string[] {
	const { splines = [], proportionalHazards: hazards } = termsOf(answer);
	return [
		...splines.map((spline) => `We modeled ${spline.variable} by ${splineText(spline, context)}.`),
		...(jointTerms(termsOf(answer)).length > 0
			? [
					`Terms with several coefficients were tested with ${"imputation" in answer ? "approximate " : ""}joint Wald tests.`,
				]
			: []),
		...(hazards
			? [
					`We tested proportional hazards by Grambsch and Therneau's score test against ${TIMES[hazards.transform]}.`,
				]
			: []),
	];
}

function splineText(spline: SplineTerm, context: Context): string {
	const places = (values: readonly number[]) =>
		listText(values.map((one) => valueText(one, spline, context)));
	const { knots, boundaryKnots } = spline;
	const interior =
		knots.length === 0 ? "" : `${knots.length === 1 ? "a knot" : "knots"} at ${places(knots)}, and `;
	return `a natural cubic spline with ${interior}boundary knots at ${places(boundaryKnots)}`;
}

export function isDate({ variable }: SplineTerm, { setting }: Context): boolean {
	return findColumn(setting, variable)?.kind === "date";
}

export function valueText(value: number, spline: SplineTerm, context: Context): string {
	return isDate(spline, context) ? dateText(Math.round(value)) : String(Number(value.toPrecision(10)));
}

/** Returns rows for tidyRows.ts. A point of a curve has its value in `level`. */
export function termTidyRows(answer: AnalysisAnswer) {
	const { splines = [], proportionalHazards: hazards } = termsOf(answer);
	const rowsOf = (quantity: string, { term, test }: Partial<TermTest>, note = test?.name) => {
		if (test === undefined) return [];
		const [degreesOfFreedom, denominatorDegreesOfFreedom] = test.degreesOfFreedom;
		const { statistic, pValue } = test;
		return [{ quantity, term, statistic, degreesOfFreedom, denominatorDegreesOfFreedom, pValue, note }];
	};
	const ofHazards = hazards ? [...hazards.terms, ...(hazards.global ? [{ test: hazards.global }] : [])] : [];
	return [
		...jointTerms(termsOf(answer)).flatMap((one) => rowsOf("jointTest", one)),
		...ofHazards.flatMap((one) => rowsOf("proportionalHazardsTest", one, hazards!.transform)),
		...splines.flatMap(({ term, knots, boundaryKnots, nonlinearity, curve }) => [
			...knots.map((estimate) => ({ quantity: "knot", term, estimate })),
			...boundaryKnots.map((estimate) => ({ quantity: "boundaryKnot", term, estimate })),
			...(nonlinearity ? rowsOf("nonlinearityTest", { term, test: nonlinearity }) : []),
			...(curve?.points ?? []).map(({ value, ...effect }) => ({
				quantity: "splineEffect",
				term,
				level: value,
				...effect,
			})),
		]),
	];
}
