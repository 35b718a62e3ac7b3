/** A linear, logistic or Cox regression that is given by its published coefficients. */

import { AlthingError } from "#crypto/error.ts";
import { shortList } from "#src/data/shortList.ts";
import { exp, log } from "#src/statistics/elementary.ts";
import { needsOf } from "../../cohort/needs.ts";
import type { StudySetting, StudyTable } from "../../contract/table.ts";
import { designOf } from "../../formula/design.ts";
import { parseFormula } from "../../formula/parse.ts";
import { listPolynomials } from "../../formula/polynomials.ts";
import { splineCalls, splineOf } from "../../formula/splines.ts";
import type { Design } from "../../formula/types.ts";
import { columnsIn } from "../../formula/variables.ts";
import type { Source } from "./contract.ts";
import { describeEvent } from "./eventNotes.ts";
import type { Coefficients } from "./keys.ts";
import { buildUnclamping } from "./recordedValues.ts";

const NAMES = { linear: "linear", logistic: "logistic", cox: "Cox" } as const;
const MAX_LISTED_TERMS = 20;

/**
 * @param asked some of the times of the baseline survival; by default, all
 * @throws AlthingError `job.invalid` unless there is exactly one coefficient for each column of the design
 */
export function openCoefficients(
	model: Coefficients,
	asked: readonly number[] | undefined,
	setting: StudySetting,
): Source {
	const { family, center = 0 } = model;
	const design = buildDesign(model, setting);
	const weights = matchCoefficients(model, design);
	const baseline = readBaseline(model, asked);
	const unclamp = buildUnclamping(setting);

	function score(table: StudyTable) {
		const { x, y, time, offset, sourceRows } = design.frame(unclamp(table));
		const spread = (valueAt: (at: number) => number) => {
			const all = new Float64Array(table.rows).fill(Number.NaN);
			for (let at = 0; at < sourceRows.length; at++) all[sourceRows[at]!] = valueAt(at);
			return all;
		};
		const linear = spread((at) => {
			let sum = offset[at]!;
			for (let term = 0; term < weights.length; term++)
				sum += weights[term]! * x[at * weights.length + term]!;
			return Number.isFinite(sum) ? sum : Number.NaN;
		});
		const outcomes = spread((at) => y[at]!);
		if (family === "linear") return { predictions: [linear], outcomes };
		if (family === "logistic") return { predictions: [linear.map((sum) => 1 / (1 + exp(-sum)))], outcomes };

		const predictions = baseline.map(({ hazard }) =>
			linear.map((sum) => 1 - exp(-hazard * exp(sum - center))),
		);
		return { predictions, outcomes, times: spread((at) => time[at]!), scores: linear };
	}

	const tasks = {
		linear: { task: "regression" },
		logistic: { task: "classification", classes: design.response.levels ?? [] },
		cox: { task: "survival", horizons: baseline.map(({ time }) => time) },
	} as const;

	return {
		predicts: tasks[family],
		subject: `a ${NAMES[family]} regression with given coefficients`,
		notes: describeEvent(design),
		columns: design.columns,
		outcomeColumn: design.response.name,
		outcomeColumns: columnsIn(parseFormula(model.formula).response, setting),
		needs: needsOf(design, setting).map((need) => ({
			...need,
			values: (table) => need.values(unclamp(table)),
		})),

		design,
		score,
	};
}

/** Refuses what the coefficients alone do not determine. */
function buildDesign({ family, formula, reference }: Coefficients, setting: StudySetting): Design {
	const design = designOf(formula, setting, {
		reference,
		survival: family === "cox",
		binary: family === "logistic",
	});
	if (family === "linear" && design.response.levels !== undefined)
		throw refuse(
			`The outcome ${design.response.name} has only two values, but a linear regression predicts a number. If the coefficients are log odds ratios, write \`family: logistic\`. Otherwise correct the outcome in \`formula\`.`,
		);
	if (design.usesSite || design.strata.length > 0 || (design.grouping ?? design.errorClusters) !== undefined)
		throw refuse(
			"The formula of a published model cannot contain site(), strata(), cluster() or a random effect. Remove that term, and validate a stratified model separately in each stratum, with --where.",
		);
	if (design.start !== undefined)
		throw refuse(
			"Start-stop data, as in Surv(start, stop, event), is not supported for a published model. Use one row for each person, with the predictors at the start of follow-up, and write Surv(time, event).",
		);

	for (const call of splineCalls(parseFormula(formula).predictors)) {
		const { name, states } = splineOf(call, setting);
		if (!states.interior || !states.boundary)
			throw refuse(
				`The spline ${name} needs the model's own knots, because its coefficients depend on them. Add the published \`knots\` and \`Boundary.knots\` to it in \`formula\`.`,
			);
	}
	if (listPolynomials(formula, setting).some(({ isRaw }) => !isRaw))
		throw refuse(
			"Orthogonal polynomials depend on the records that the model was fitted to. Fit it with poly(..., raw = TRUE), and give that formula and its coefficients.",
		);
	return design;
}

/** Returns the coefficients in the order of the design's terms. Names are compared without their spaces, if need be. */
function matchCoefficients({ terms, intercept, family }: Coefficients, design: Design): number[] {
	if (design.hasIntercept && intercept === undefined)
		throw refuse(
			"The model needs its `intercept`. Add the published value, or end the formula with `- 1` if the model has none.",
		);
	if (!design.hasIntercept && intercept !== undefined)
		throw refuse(
			`${family === "cox" ? "A Cox model" : "The formula"} has no intercept. Remove \`intercept\`.`,
		);

	const expected = design.terms.slice(Number(design.hasIntercept)).map(({ name }) => name);
	if (new Set(expected).size < expected.length)
		throw refuse(
			"Two terms of the formula get the same name, so their coefficients cannot be told apart. This can happen if the name of one column begins with that of another. Rename one of the columns.",
		);
	const unused = new Map(Object.entries(terms));
	const squeeze = (name: string) => name.replaceAll(" ", "");
	const findKey = (name: string) =>
		unused.has(name)
			? name
			: [...unused.keys()].find((key) => squeeze(key) === squeeze(name) && !expected.includes(key));
	const weights = expected.map((name) => {
		const key = findKey(name);
		const weight = key === undefined ? undefined : unused.get(key);
		if (key !== undefined) unused.delete(key);
		return weight;
	});

	const missing = expected.filter((_, at) => weights[at] === undefined);
	if (missing.length + unused.size === 0)
		return [...(intercept === undefined ? [] : [intercept]), ...(weights as number[])];
	const references = design.references.map(({ column, level }) => `${column}: ${level}`);
	const sentences = [
		missing.length > 0 && `\`terms\` has no coefficient for ${listTerms(missing)}.`,
		unused.size > 0 && `The formula has no term ${listTerms([...unused.keys()])}.`,
		`Its terms are ${listTerms(expected)}. Give each a coefficient, and write 0 if the model has none.`,
		references.length > 0 &&
			`The reference levels are {${references.join(", ")}}. To choose different ones, set \`reference\`.`,
	];
	throw refuse(sentences.filter(Boolean).join(" "));
}

function listTerms(names: readonly string[]): string {
	return shortList(
		names.map((name) => JSON.stringify(name)),
		MAX_LISTED_TERMS,
	);
}

/** Returns the cumulative baseline hazard at each horizon, by ascending time. */
function readBaseline(
	{ family, baselineSurvival, center }: Coefficients,
	asked: readonly number[] | undefined,
): { readonly time: number; readonly hazard: number }[] {
	if (family !== "cox" && (baselineSurvival ?? center ?? asked) !== undefined)
		throw refuse(
			"`baselineSurvival`, `center` and horizons apply only to a Cox model. Remove them, or write `family: cox`.",
		);
	if (baselineSurvival !== undefined && center === undefined)
		throw refuse(
			"`baselineSurvival` needs `center`, the linear predictor that it refers to. If the publication subtracts no mean, write `center: 0`.",
		);

	const known = Object.entries(baselineSurvival ?? {})
		.map(([time, survival]) => ({ time: Number(time), hazard: -log(survival) }))
		.sort((one, other) => one.time - other.time);
	if (!known.every(({ time }, at) => Number.isFinite(time) && time > (known[at - 1]?.time ?? 0)))
		throw refuse(
			"The keys of `baselineSurvival` must be distinct times above 0, in the unit of the time column.",
		);
	if (known.some(({ hazard }, at) => hazard < (known[at - 1]?.hazard ?? 0)))
		throw refuse("`baselineSurvival` rises with time. Give the probability of no event, and not the risk.");

	const unknown = asked?.find((horizon) => !known.some(({ time }) => time === horizon));
	if (unknown !== undefined)
		throw refuse(
			`The model has no baseline survival at time ${unknown}. Add it to \`baselineSurvival\`, or leave out that horizon.`,
		);
	return known.filter(({ time }) => asked?.includes(time) ?? true);
}

function refuse(problem: string): AlthingError {
	return new AlthingError("job.invalid", `coefficients: ${problem}`);
}
