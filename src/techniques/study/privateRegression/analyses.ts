/** The differentially private forms of the `glm` and `cox` analyses. README.md has the method and the proof. */

import type { PersonBounds } from "#src/jobs/keys/privacyUnit.ts";
import { packedLength } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { PrivateAnalysis } from "../contract/analysis.ts";
import type { CoxFit, Fit, GlmFit } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import { OTHER } from "../formula/columns.ts";
import type { Bounds, Design, DesignTerm } from "../formula/types.ts";
import type { BasicGlmSpec } from "../regression/keys.ts";
import type { CoxSpec } from "../survival/survivalKeys.ts";
import { checkHorizon } from "../survival/timeGrid.ts";
import { type FollowUp, isEvent, MAX_INTERVALS, MAX_TIME_BINS, timeOf } from "./baseline.ts";
import { startingBasis } from "./basis.ts";
import { cutsResiduals, cutWarning, RESIDUAL_BINS, startGlm } from "./glmModel.ts";
import { addSkewError, readBaseline, startGrouped } from "./groupedModel.ts";
import { MAX_TABLE_LENGTH, measureLifeTable } from "./lifeTable.ts";
import { type Location, locate, type Variable, WINDOW_BINS } from "./locate.ts";
import { Meter, type Needs, type Noised, scheduleOf } from "./meter.ts";
import type { Start } from "./model.ts";
import { solve } from "./noisyNewton.ts";
import { type Findings, fitOf } from "./report.ts";
import { type Counts, countUnits, maxWeight, type Sample } from "./units.ts";

const RATIOS = { gaussian: undefined, binomial: "odds", poisson: "rate" } as const;
/** A level "other" that may be empty is shrunk toward the reference, as if by this many records / mu. */
const PRIOR_RECORDS = 5;

type Keys = Pick<BasicGlmSpec | CoxSpec, "errors" | "ridge">;

/** @throws AlthingError `job.invalid` for a formula or key that has no private form */
export function privateGlm(
	keys: BasicGlmSpec,
	design: Design,
	setting: StudySetting,
	bounds: PersonBounds | undefined,
): PrivateAnalysis<GlmFit> {
	const { family } = keys;
	if (!design.hasIntercept) refuse("a formula without an intercept", "Remove `- 1` or `0 +`");
	const [low, high] = design.response.bounds;
	if (family === "binomial" && !(low >= 0 && high <= 1))
		refuse("a binomial outcome that may be outside 0 to 1", "Write a comparison, as in `status == 2`");
	if (family === "poisson" && low < 0)
		refuse("counts that may be negative", "Raise their lower bound to 0 in the schema");
	const sample = sampleOf(keys, design, setting, bounds);
	const variables = variablesOf(sample, outcomeOf(design, family));
	const needs = { hasBaseline: false, cutsResiduals: cutsResiduals(design, family) };
	return analysisOf(variables, needs, design.terms.length, function* (meter) {
		const counts = yield* countUnits(meter, sample, (frame, row) => frame.y[row]! > 0.5);
		const found = yield* survey(meter, sample, variables, counts);
		const center = family === "binomial" ? counts.events / counts.records : found.main.center;
		const outcome = { ...found.main, center };
		const basis = startingBasis(slopesOf(design), found.locations, 1);
		const start = startGlm(sample, family, { outcome, offset: found.offset }, basis);
		const findings = yield* fitted(meter, keys, start, found);
		const warnings = needs.cutsResiduals ? [cutWarning(family, findings.solution.reach)] : [];
		const event = design.response.levels && { eventLevel: design.response.levels[1] };
		return { kind: "glm", family, ...event, ...fitOf(findings, RATIOS[family], warnings) };
	});
}

/** @throws AlthingError as {@link privateGlm} */
export function privateCox(
	keys: CoxSpec,
	design: Design,
	setting: StudySetting,
	bounds: PersonBounds | undefined,
): PrivateAnalysis<CoxFit> {
	if (keys.baseline === "per_site") refuse("`baseline: per_site`", "Remove it to fit one common baseline");
	if (keys.step !== undefined) refuse("`step`, because it chooses its own intervals", "Remove it");
	if (keys.proportionalHazardsTest) refuse("`proportionalHazardsTest`", "Remove it");
	if (design.start !== undefined) refuse("start times", "Write Surv(time, event)");
	if (design.terms.length === 0) refuse("a survival model without terms", "Use kaplan_meier");
	const { horizon } = keys;
	checkHorizon(design.time!.bounds, horizon);
	const sample: FollowUp = { ...sampleOf(keys, design, setting, bounds), horizon };
	const variables = variablesOf(sample, {
		bounds: [0, Math.min(design.time!.bounds[1], horizon ?? Number.POSITIVE_INFINITY)],
		isBinary: false,
		value: (frame, row) => timeOf(sample, frame, row),
	});
	const needs = { hasBaseline: true, cutsResiduals: false };
	return analysisOf(variables, needs, design.terms.length + MAX_INTERVALS, function* (meter) {
		const counts = yield* countUnits(meter, sample, (frame, row) => isEvent(sample, frame, row));
		const found = yield* survey(meter, sample, variables, counts);
		const fit = yield* fitGroupedTimes(meter, keys, sample, found);
		const events = { events: Math.round(counts.events), eventLevel: design.response.levels![1] };
		return { kind: "cox", method: "piecewise_exponential", ...events, ...fit };
	});
}

function* fitGroupedTimes(
	meter: Meter,
	keys: Keys,
	sample: FollowUp,
	found: Survey,
): Noised<Fit & Pick<CoxFit, "baselineHazard">> {
	const { units, events, records } = found.counts;
	const eventShare = events / records;
	const table = yield* measureLifeTable(meter, sample, found.main, { units, eventShare });
	const intervals = table.cuts.length - 1;
	const basis = startingBasis(sample.design.terms, found.locations, intervals);
	const start = startGrouped(sample, table, { eventShare, offset: found.offset }, basis);
	const { solution, ...findings } = yield* fitted(meter, keys, start, found);
	const covariance = addSkewError(sample.design, solution);
	const fit = fitOf({ ...findings, solution: { ...solution, covariance } }, "hazard", [
		createFinding("study.grouped_times", { intervals }),
	]);

	const center = sumOf(found.locations.map((term, j) => term.center * solution.beta[intervals + j]!));
	const isUsable = fit.coefficients.every(({ estimate }) => estimate !== null);
	const baselineHazard = isUsable && readBaseline(table, solution.beta, center + found.offset);
	return { ...fit, ...(baselineHazard && { baselineHazard }) };
}

function refuse(what: string, remedy: string): never {
	throw refuseJob(
		`A differentially private regression does not support ${what}. ${remedy}, or use exact mode.`,
	);
}

function sampleOf(keys: Keys, design: Design, { hasPersons }: StudySetting, bounds?: PersonBounds): Sample {
	if (design.usesSite) refuse("`site()`", "Remove it");
	if (design.strata.length > 0) refuse("`strata()`", "Make the column an ordinary term");
	if (keys.errors === "model") refuse("`errors: model`, because its errors are always robust", "Remove it");
	const sample = { design, hasPersons, rowsPerUnit: bounds?.rowsPerPerson ?? 1 };
	if (!(maxWeight(sample) > 0)) refuse("weights that are always 0", "Change their bounds in the schema");
	return sample;
}

function slopesOf({ terms, hasIntercept }: Design): readonly DesignTerm[] {
	return terms.slice(Number(hasIntercept));
}

function outcomeOf({ response, offset }: Design, family: BasicGlmSpec["family"]): Variable {
	const [low, high] = response.bounds;
	const isBinary = response.levels !== undefined || family === "binomial";
	if (family !== "gaussian" || offset === undefined) {
		return { bounds: response.bounds, isBinary, value: (frame, row) => frame.y[row]! };
	}
	const bounds: Bounds = [low - offset.bounds[1], high - offset.bounds[0]];
	return { bounds, isBinary: false, value: (frame, row) => frame.y[row]! - frame.offset[row]! };
}

/** Returns the variables to locate: the outcome or time, the terms, and then the offset and weights if there are any. */
function variablesOf(sample: Sample, main: Variable): Variable[] {
	const { terms, hasIntercept, offset, weights } = sample.design;
	const variables = [main];
	for (let term = Number(hasIntercept); term < terms.length; term++) {
		const { bounds, isIndicator } = terms[term]!;
		variables.push({ bounds, isBinary: isIndicator, value: ({ x }, row) => x[row * terms.length + term]! });
	}
	if (offset)
		variables.push({ bounds: offset.bounds, isBinary: false, value: (frame, row) => frame.offset[row]! });
	if (weights)
		variables.push({
			bounds: [0, maxWeight(sample)],
			isBinary: true,
			value: (frame, row) => frame.weight[row]!,
		});
	return variables;
}

function analysisOf<Result>(
	variables: readonly Variable[],
	needs: Omit<Needs, "hasNumbers">,
	maxParameters: number,
	steps: (meter: Meter) => Noised<Result>,
): PrivateAnalysis<Result> {
	const schedule = scheduleOf({ ...needs, hasNumbers: variables.some(({ isBinary }) => !isBinary) });
	return {
		shares: schedule.map(({ share }) => share),
		maxLength: Math.max(
			packedLength(maxParameters) + 1,
			variables.length * WINDOW_BINS,
			RESIDUAL_BINS,
			needs.hasBaseline ? MAX_TABLE_LENGTH : MAX_TIME_BINS,
		),
		steps: (mu) => steps(new Meter(schedule, mu)),
	};
}

function* survey(meter: Meter, sample: Sample, variables: readonly Variable[], counts: Counts) {
	const { design } = sample;
	const [main, ...rest] = yield* locate(meter, sample, variables, counts.units);
	const meanWeight = design.weights ? rest.pop()!.center / maxWeight(sample) : 1;
	const offset = design.offset ? rest.pop()!.center : 0;
	return { sample, counts, main: main!, locations: rest, offset, meanWeight };
}

type Survey = ReturnType<typeof survey> extends Noised<infer Result> ? Result : never;

/** Returns the indices of the slopes that belong to a level "other" which does not stand out from the noise. */
function listUnshownTerms(design: Design, locations: readonly Location[]): number[] {
	const slopes = slopesOf(design);
	const unshown = design.factors.flatMap(({ levels }, factor) => {
		const own = [...slopes.keys()].filter((term) =>
			slopes[term]!.levels.some((one) => one.factor === factor && levels[one.level] === OTHER),
		);
		const first = locations[own[0] ?? -1];
		return levels.length > 2 && (first?.isHidden ?? first?.isAbsent) ? own : [];
	});
	return [...new Set(unshown)];
}

function* fitted(meter: Meter, keys: Keys, start: Start, { locations, ...found }: Survey): Noised<Findings> {
	const ridge = new Float64Array(start.beta.length);
	const factors = locations.map(({ spread }) => ((keys.ridge ?? 0) * spread ** 2) / maxWeight(found.sample));
	const unshown = listUnshownTerms(found.sample.design, locations);
	for (const term of unshown) factors[term]! += (PRIOR_RECORDS / meter.mu) * start.sizes.information;
	ridge.set(factors, ridge.length - factors.length);
	const problem = { ...start, ...found, ridge, unshown, hasRidge: (keys.ridge ?? 0) > 0 };
	return { mu: meter.mu, problem, locations, solution: yield* solve(meter, problem) };
}
