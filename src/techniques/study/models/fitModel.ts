/** Derives a model from a study's job and its certified answer. Nothing is stored, and no record is read. */
import { AlthingError } from "#crypto/error.ts";
import { readableColumns } from "#src/data/derivation/compile.ts";
import type { Step } from "#src/data/expressions/expression.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import type { EffectiveSchema } from "#src/data/schema.ts";
import { conditionsOf } from "../cohort/selection.ts";
import type { FitDescription, FitOutcome } from "../contract/model.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { StudySetting } from "../contract/table.ts";
import { SITE } from "../formula/columns.ts";
import { designOf } from "../formula/design.ts";
import { listSharedStrata } from "../formula/strata.ts";
import type { Design, DesignOptions } from "../formula/types.ts";
import { kindOf } from "../job/analyses.ts";
import { analysisTitle } from "../job/analysisText.ts";
import { recallSetting } from "../job/storedSetting.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { formulaOfTerms } from "../mixed/clusterTerm.ts";
import { restoreSetting } from "../recoding/computedColumns.ts";
import { fittedDesign } from "../terms/describeTerms.ts";
import { findObstacle, type ModelResult } from "./listFits.ts";
import { compileSum } from "./predictorSteps.ts";

/** One fit of a completed study, as plain data. */
export interface StudyFit {
	readonly job: ResolvedStudyJob;
	/** The index in the job's `analyses`. */
	readonly index: number;
	readonly result: ModelResult;
	/** The peer ids of the federation's members. */
	readonly members: readonly string[];
	/** The peer id of the organization that uses the model. */
	readonly organization: string;
}

export interface FitModel extends FitDescription {
	readonly setting: StudySetting;
	/** Without the levels that no record had. */
	readonly design: Design;
	/** One for each term of the design. */
	readonly coefficients: readonly number[];
	/** Its features are the columns that a prediction reads, and its cohort is that of the analysis. It has no label. */
	readonly schema: EffectiveSchema;
	/** Computes the linear predictor with its offset, minus the center of the baseline hazard if there is one. */
	readonly score: readonly Step[];
	/** Computes the index of a row's baseline hazard. Present if there are several. */
	readonly stratum?: readonly Step[];
	/** Whether the formula has the term `site()`, so that the model is this organization's. */
	readonly isForOrganization: boolean;
}

/** @throws AlthingError `model.cannot_predict`, `expression.too_large` */
export function buildFitModel(fit: StudyFit): FitModel {
	const { job, index, result, organization } = fit;
	const spec = job.analyses[index]!;
	const refuse = (why: string) =>
		new AlthingError(
			"model.cannot_predict",
			`The fit of ${analysisTitle(spec, index)} cannot predict. ${why}`,
			{ analysis: index + 1 },
		);
	const obstacle = findObstacle(result);
	if (obstacle !== undefined) throw refuse(obstacle);

	const sites = listSiteLevels(fit);
	if (sites.length > 0 && !sites.includes(organization))
		throw refuse(
			"It has no site() coefficient for this organization, which contributed no records to the fit. Fit the model without site().",
		);
	const knots = new Map(
		result.splines?.map(({ term, knots, boundaryKnots: [low, high] }) => [term, [low, ...knots, high]]),
	);
	const setting = {
		...restoreSetting(recallSetting(job, sites.length > 0 ? sites : undefined), spec, result),
		knots,
		polynomials: result.polynomials,
	};
	const { outcome, notes } = kindOf(spec).model!.describe(result, spec, setting);
	const design = fittedDesign(buildDesign(fit, outcome, setting), result);
	if (design === undefined)
		throw refuse(
			"Its coefficients do not show which levels had records. Remove the empty levels from the schema or the formula, and fit the model again.",
		);

	const coefficients = result.coefficients.map(({ estimate }) => estimate!);
	const baseline = outcome.link === "hazard" ? outcome.baseline : undefined;
	const parts = design.terms.map(({ expression }, j): [number, Expression] => [coefficients[j]!, expression]);
	if (design.offset) parts.push([1, design.offset.expression]);
	const score = compileSum(parts, -(baseline?.center ?? 0), setting, organization);
	const strata = baseline ? listStratumParts(design) : [];
	const stratum = strata.length > 0 ? compileSum(strata, 0, setting, organization) : undefined;

	const schema = buildSchema(fit, setting, [...score, ...(stratum ?? [])]);
	const isForOrganization = sites.length > 0;
	return {
		design,
		outcome,
		notes,
		setting,
		coefficients,
		schema,
		score,
		...(stratum && { stratum }),
		isForOrganization,
	};
}

/** Leaves out the weights and the clusters, which a prediction does not read. */
function buildDesign({ job, index, result }: StudyFit, { link }: FitOutcome, setting: StudySetting): Design {
	const spec = job.analyses[index]!;
	const { reference, offset, horizon } = spec as DesignOptions;
	const outcome = { survival: link === "hazard", binary: "eventLevel" in result };
	return designOf(formulaOfTerms(result.formula, kindOf(spec)), setting, {
		reference,
		offset,
		horizon,
		takesTrials: true,
		...outcome,
	});
}

/** Returns the levels of the term `site()` in the fit's order, or none. An answer names them only in its terms. */
function listSiteLevels({ result, members }: StudyFit): string[] {
	const reference = result.references.filter(({ column }) => column === SITE).map(({ level }) => level);
	const others = result.coefficients.flatMap(({ term }) =>
		members.filter((peer) => term.split(":").includes(SITE + peer)),
	);
	return [...new Set([...reference, ...others])];
}

/** Returns the weighted indicators that add up to a row's index among the strata. */
function listStratumParts(design: Design): [number, Expression][] {
	const parts: [number, Expression][] = [];
	let stride = 1;
	for (const { indicators } of listSharedStrata(design).factors) {
		for (const [level, indicator] of indicators.entries()) parts.push([stride * level, indicator]);
		stride *= indicators.length;
	}
	return parts;
}

/** The schema always has a derivation, so that a file is read by name and needs no other column. */
function buildSchema(
	{ job, index }: StudyFit,
	setting: StudySetting,
	steps: readonly Step[],
): EffectiveSchema {
	const { description } = job.data;
	const { derivation = { from: description, columns: [] } } = description;
	const read = new Set(steps.flatMap((step) => (step.op === "column" ? step.name : [])));
	const plain = readableColumns(description).filter((column) => !isEmbedded(column));
	const used = plain.filter(({ name }) => read.has(name));

	const own = conditionsOf(job.analyses[index]!, setting).map(({ text }) => text);
	const conditions = derivation.where === undefined ? own : [derivation.where, ...own];
	const where = conditions.length > 1 ? conditions.map((text) => `(${text})`).join(" and ") : conditions[0];
	return {
		name: description.name,
		label: { kind: "none" },
		// A model with only an intercept reads nothing, but a file needs one column to have rows.
		features: { scale: description.features.scale, columns: used.length > 0 ? used : plain.slice(0, 1) },
		derivation: { ...derivation, ...(where !== undefined && { where }) },
	};
}
