/** A linear model with random slopes, or with two nested levels of clusters. */

import { AlthingError } from "#crypto/error.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactAnalysis, ExactSum, Steps } from "../contract/analysis.ts";
import type { GlmFit, VarianceComponent } from "../contract/answer.ts";
import { together } from "../contract/composition.ts";
import type { Finding } from "../contract/finding.ts";
import { distinctBy } from "../contract/lists.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import { parseFormula } from "../formula/parse.ts";
import { textOf } from "../formula/syntax.ts";
import { withFamily } from "../regression/glm.ts";
import { fitLength, guardGlm, MAX_FIT_SUMS } from "../regression/glmFit.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { type Guarded, guard, guardLength, MAX_GUARD_SUMS } from "../regression/guards.ts";
import type { GlmSpec, StatedGlm } from "../regression/keys.ts";
import { countEffectWords, guardEffects, MAX_EFFECT_SUMS, sumLinearEffects } from "./clusterEffects.ts";
import { sharedPart } from "./clusteredGlm.ts";
import { FEW_CLUSTERS } from "./clusterGuards.ts";
import {
	type CountedLevel,
	countParameters,
	type Effect,
	INTERCEPT,
	type Level,
} from "./componentCoordinates.ts";
import { countGuardValues, guardComponents, type Simplify } from "./componentGuards.ts";
import { type ComponentFit, fitComponents } from "./componentSearch.ts";
import { countCrossProducts } from "./crossProducts.ts";
import { MAX_SEARCH_SUMS } from "./deviationSearch.ts";
import { classifyGrouping } from "./groupings.ts";
import { buildMixedDesign, type MixedDesign, splitBlocks, type TermDesign } from "./randomDesign.ts";
import { describeRandomFit, findRandomConflict, solvePooled, sumLikelihood } from "./randomFit.ts";

/** @throws AlthingError `job.invalid` */
export function buildMixedModel(stated: StatedGlm, setting: StudySetting): ExactAnalysis<GlmFit> {
	const spec = withFamily(sharedPart(stated), setting);
	const design = buildMixedDesign(stated, setting);
	const problem = findConflict(spec, design, setting);
	if (problem !== undefined) throw new AlthingError("job.invalid", problem);

	const { fixed, levels, parameters } = design;
	const terms = levels.flatMap((level) => level.terms);
	const effects = sumOf(terms.map((term) => term.design.terms.length));
	const effectWords = countEffectWords(
		levels.map(({ grouping }) => grouping),
		effects,
		stated,
		setting,
	);
	return {
		maxSums: MAX_FIT_SUMS + MAX_GUARD_SUMS + MAX_SEARCH_SUMS + 2 + MAX_EFFECT_SUMS,
		maxLength: Math.max(
			fitLength(fixed) + sumOf(terms.map((term) => guardLength(term.design))),
			countGuardValues(effects) + levels.length,
			2 * countCrossProducts(parameters, fixed.terms.length + 1),
			effectWords,
		),
		*steps() {
			return {
				kind: "glm",
				family: "gaussian",
				...(yield* fitMixed(spec, design, setting)),
				formula: stated.formula,
			};
		},
	};
}

function findConflict(
	spec: GlmSpec,
	{ fixed, levels }: MixedDesign,
	setting: StudySetting,
): string | undefined {
	if (spec.family !== "gaussian")
		return `Random slopes and nested levels need the gaussian family, and this model is ${spec.family}. Set \`family: gaussian\`, or keep one random intercept in a binomial or poisson model, as in (1 | site()).`;
	if (spec.link !== undefined) return "`link` applies only to the gamma family. Remove it.";
	if ("impute" in spec && spec.impute)
		return "A model with random effects does not support imputation. Remove `impute`.";
	const hasSiteIntercepts = levels.some(
		({ grouping, terms }) =>
			classifyGrouping(grouping) === "site" && terms.some(({ design }) => design.hasIntercept),
	);
	if (fixed.usesSite && hasSiteIntercepts)
		return "The formula adjusts for organizations twice. Remove site(), or keep only the random slopes by organization, as in (0 + x | site()).";
	return findRandomConflict(spec, fixed, setting, "remove the random terms");
}

function* fitMixed(
	spec: GlmSpec,
	design: MixedDesign,
	setting: StudySetting,
): Steps<ExactSum, Omit<GlmFit, "kind" | "family">> {
	const { model, stated, warnings } = yield* guardDesigns(spec, design, setting);
	const [levels, reported] = yield* together([
		guardComponents(model.data, stated, simplifyFormula(design, spec)),
		guardEffects(model, stated, spec),
	]);

	const isRestricted = spec.reml !== false;
	const problem = { model, pooled: yield* solvePooled(model), levels, isRestricted };
	const fit = yield* fitComponents(problem);
	return {
		...describeRandomFit(model, fit, setting),
		warnings: [...warnings, ...fit.warnings, ...listWarnings(model.data, levels, fit)],
		varianceComponents: {
			method: isRestricted ? "reml" : "ml",
			isSingular: fit.isSingular,
			components: describeComponents(levels, fit),
		},
		dispersion: fit.residualVariance,
		...(yield* sumLikelihood(model, fit, countParameters(levels))),
		...(yield* sumLinearEffects(problem, fit, reported, setting)),
	};
}

/** The columns of the random terms pass the same guards as the fixed terms, in the same rounds. */
function* guardDesigns(spec: GlmSpec, { fixed, levels }: MixedDesign, setting: StudySetting) {
	const withSlopes = levels
		.flatMap(({ terms }) => terms)
		.filter(({ design }) => design.terms.some(({ label }) => label));
	const [model, ...guarded] = (yield* together<GlmModel | Guarded>([
		guardGlm({ ...spec, errors: "model" }, fixed, setting),
		...withSlopes.map(({ design }) => guard({ design, setting, guardsResponse: false })),
	])) as [GlmModel, ...Guarded[]];

	const listBlocks = (term: TermDesign) => {
		const own = guarded[withSlopes.indexOf(term)];
		if (own === undefined) return [[INTERCEPT]];
		const columns = own.design.terms.map(({ label }, j) => ({ label, j }));
		return splitBlocks(term, columns).map((block) => block.map(({ j }) => readEffect(own, j)));
	};
	const stated = levels.map(
		({ grouping, terms }): Level => ({ grouping, blocks: terms.flatMap(listBlocks) }),
	);
	const warnings = [model.data, ...guarded].flatMap((one) => one.warnings);
	return {
		model,
		stated,
		warnings: distinctBy(warnings, (one) => JSON.stringify(one)),
	};
}

function readEffect({ design, terms, frameOf }: Guarded, j: number): Effect {
	if (design.hasIntercept && j === 0) return INTERCEPT;
	const values = (block: StudyTable) => {
		const { rows, x } = frameOf(block);
		return new Float64Array(rows).map((_, row) => x[row * terms.length + j]!);
	};
	return { name: design.terms[j]!.name, mean: terms[j]!.mean, spread: terms[j]!.spread, values };
}

function simplifyFormula({ fixed, levels }: MixedDesign, { reml }: GlmSpec): Simplify {
	return (group, removed) => {
		const random = levels.flatMap(({ grouping: { name }, terms }) => {
			if (name !== group) return terms.map(({ bar }) => `(${textOf(bar.left)} ${bar.operator} ${name})`);
			return removed === "slopes" ? [`(1 | ${name})`] : [];
		});
		const { response, predictors } = parseFormula(fixed.formula);
		const formula = `${textOf(response)} ~ ${[textOf(predictors), ...random].join(" + ")}`;
		return createFinding("study.advice/simpler_model", {
			formula,
			dropsReml: reml !== undefined && random.length === 0,
		});
	};
}

function describeComponents(levels: readonly CountedLevel[], fit: ComponentFit): VarianceComponent[] {
	const blocks = levels.flatMap((level) => level.blocks.map((block) => ({ ...level, block })));
	return blocks.map(({ grouping, clusters, block }, at) => {
		const covariance = fit.components[at]!;
		const deviations = block.map((_, j) => Math.sqrt(Math.max(0, covariance[j * block.length + j]!)));
		const correlate = (i: number, j: number) => {
			const product = deviations[i]! * deviations[j]!;
			if (i === j) return 1;
			return product > 0 ? clamp(covariance[i * block.length + j]! / product, -1, 1) : null;
		};
		return {
			group: grouping.name,
			cluster: classifyGrouping(grouping),
			clusters,
			terms: block.map(({ name }) => name),
			standardDeviations: deviations,
			correlations: block.map((_, i) => block.map((_, j) => correlate(i, j))),
		};
	});
}

function listWarnings(
	{ units, records }: Guarded,
	levels: readonly CountedLevel[],
	fit: ComponentFit,
): Finding[] {
	const ignoresPersons = units < records && !levels[0]!.grouping.hasPerson;
	return [
		...(fit.isSingular ? [createFinding("study.singular/components")] : []),
		...levels
			.filter(({ clusters }) => clusters < FEW_CLUSTERS)
			.map(({ grouping, clusters }) =>
				createFinding("study.few_clusters/level", { group: grouping.name, clusters }),
			),
		...(ignoresPersons ? [createFinding("study.model_errors/components")] : []),
	];
}
