/** A GLM with one random intercept for each cluster. */
import { log1p } from "#src/statistics/elementary.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { GlmFit } from "../contract/answer.ts";
import { together } from "../contract/composition.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudySetting } from "../contract/table.ts";
import type { Design } from "../formula/types.ts";
import { measureDispersion } from "../regression/dispersion.ts";
import { guardGlm } from "../regression/glmFit.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import type { GlmSpec } from "../regression/keys.ts";
import type { Solution } from "../regression/newton.ts";
import {
	guardEffects,
	type ReportedLevel,
	reportsEffects,
	sumEffects,
	sumLinearEffects,
} from "./clusterEffects.ts";
import { countRandomClusters, randomWarnings } from "./clusterGuards.ts";
import type { Cluster } from "./clusterTerm.ts";
import { INTERCEPT, type Level } from "./componentCoordinates.ts";
import { fitComponents } from "./componentSearch.ts";
import { describeModes, findConditionalResiduals } from "./conditionalResiduals.ts";
import { fitCounts } from "./countIntercepts.ts";
import type { RandomFit } from "./deviationSearch.ts";
import { classifyGrouping, type Grouping } from "./groupings.ts";
import { describeRandomFit, solvePooled, sumLikelihood } from "./randomFit.ts";

interface InterceptProblem {
	readonly model: GlmModel;
	/** The fit without random intercepts, from which the residuals are taken. */
	readonly pooled: Solution;
	readonly cluster: Cluster;
	readonly clusters: number;
	readonly isRestricted: boolean;
	readonly isLaplace: boolean;
}

export function* fitRandomIntercepts(
	spec: GlmSpec,
	design: Design,
	grouping: Grouping,
	setting: StudySetting,
): Steps<ExactSum, Omit<GlmFit, "kind" | "family">> {
	const model = yield* guardGlm({ ...spec, errors: "model" }, design, setting);
	const { data, family } = model;
	const cluster = classifyGrouping(grouping);
	const level = { grouping, blocks: [[INTERCEPT]] };
	const counting = countRandomClusters(model, cluster);
	const [clusters, reported] = reportsEffects(grouping, spec)
		? yield* together([counting, guardEffects(model, [level], spec)])
		: [yield* counting, []];

	const pooled = yield* solvePooled(model);
	const isRestricted = !family && spec.reml !== false;
	const isLaplace = spec.integration === "laplace";
	const problem = { model, pooled, cluster, clusters, isRestricted, isLaplace };
	const { fit, warnings, ...effects } = yield* fitVariance(problem, level, reported, setting);
	const likelihood = yield* sumLikelihood(model, fit, 1);
	const pooledDeviance = 2 * model.weightUnit * Math.abs(pooled.logLikelihood);
	const pearson = yield* measureDispersion(
		model,
		findConditionalResiduals(model, fit, cluster, pooledDeviance),
	);

	const { standardDeviation, residualVariance } = fit;
	const between = standardDeviation * standardDeviation;
	const within = residualVariance ?? computeLatentVariance(model);
	const randomIntercepts = {
		cluster,
		...(design.grouping !== undefined && { column: design.grouping }),
		clusters,
		method: isRestricted ? "reml" : "ml",
		...(isLaplace && { integration: "laplace" as const }),
		standardDeviation,
		intraclassCorrelation: between / (between + within),
	} as const;
	return {
		...describeRandomFit(model, fit, setting),
		warnings: [...data.warnings, ...warnings, ...randomWarnings(randomIntercepts, data)],
		randomIntercepts,
		dispersion: residualVariance ?? 1,
		...pearson,
		...likelihood,
		...effects,
	};
}

function* fitVariance(
	problem: InterceptProblem,
	level: Level,
	reported: readonly ReportedLevel[],
	setting: StudySetting,
): Steps<ExactSum, Pick<GlmFit, "clusterEffects"> & { fit: RandomFit; warnings: readonly Finding[] }> {
	const { model, pooled, cluster, clusters, isLaplace } = problem;
	if (model.family) {
		const fit = yield* fitCounts({ model, cluster, clusters, isLaplace }, pooled);
		return {
			fit,
			warnings: [],
			...(yield* sumEffects(model, reported, setting, () => describeModes(model, fit))),
		};
	}

	const general = { ...problem, levels: [{ ...level, clusters }] };
	const fit = yield* fitComponents(general);
	return {
		fit: { ...fit, standardDeviation: Math.sqrt(fit.components[0]![0]!) },
		warnings: fit.warnings,
		...(yield* sumLinearEffects(general, fit, reported, setting)),
	};
}

/** The variance within clusters, on the scale of the linear predictor (Nakagawa, Johnson and Schielzeth, 2017). */
function computeLatentVariance({ family, data }: GlmModel): number {
	return family?.ratio === "odds" ? (Math.PI * Math.PI) / 3 : log1p(1 / data.response.mean);
}
