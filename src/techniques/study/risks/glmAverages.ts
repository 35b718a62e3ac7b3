/** Standardized means of a generalized linear model (Lane and Nelder, 1982). */
import { exp } from "#src/statistics/elementary.ts";
import { dot, multiplyVector } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Fit } from "../contract/answer.ts";
import type { FitOutcome } from "../contract/model.ts";
import type { Bounds } from "../formula/types.ts";
import { compareGroups } from "../regression/contrasts.ts";
import { type Averaged, type AveragedResult, average, type Predictor, provide } from "./averages.ts";

export type Link = Exclude<FitOutcome["link"], "hazard" | "inverse">;

const INVERSE_LINKS: Record<Link, Pick<Predictor, "predict"> & { readonly range: Bounds }> = {
	identity: { range: [-Infinity, Infinity], predict: (eta) => [eta, 1] },
	log: { range: [0, Infinity], predict: (eta) => [exp(eta), exp(eta)] },
	logit: {
		range: [0, 1],
		predict(eta) {
			const odds = exp(-Math.abs(eta));
			return [(eta > 0 ? 1 : odds) / (1 + odds), odds / ((1 + odds) * (1 + odds))];
		},
	},
};

/** @throws StudyRefusal as {@link average} */
export function* averageGlm(
	fit: Averaged,
	{ degreesOfFreedom }: Fit,
	link: Link,
): Steps<ExactSum, AveragedResult> {
	const { range, predict } = INVERSE_LINKS[link];
	const { means, gradients, warnings } = yield* average(fit, {
		times: 1,
		bounds: range,
		prepare: () => provide({ frameOf: fit.frameOf, strata: 1, predict }),
		spanFurther: () => [],
		finish: (_, own) => own,
	});

	const groups = fit.scenarios.map(({ group }, at) => {
		const spread = multiplyVector(fit.covariance, gradients[at]!);
		return {
			group,
			value: means[at]!,
			variance: dot(spread, gradients[at]!),
			covariance: dot(spread, gradients[0]!),
		};
	});
	const compared = compareGroups(groups, { range, hasRatios: link !== "identity", degreesOfFreedom });
	return { quantity: link === "logit" ? "risk" : "mean", ...compared, warnings };
}
