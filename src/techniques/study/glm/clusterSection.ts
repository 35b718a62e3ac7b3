/** What a GLM's section, methods and tidy rows say of its random intercepts or its strata. */

import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import type { GlmFit, RandomIntercepts } from "../contract/answer.ts";
import { SITE } from "../formula/columns.ts";
import { countedText } from "../presentation/fitSection.ts";
import { countText, decimalsOf, upTo } from "../presentation/numbers.ts";

const CORRELATION_SCALES: Partial<Record<GlmFit["family"], string>> = {
	gaussian: "",
	binomial: " It is on the logit scale, with π²/3 as the variance within a cluster.",
	poisson: " It is on the log scale, with log(1 + 1 / mean count) as the variance within a cluster.",
};

export function clusterTables({ randomIntercepts: random, family, dispersion }: GlmFit): PrintedTable[] {
	if (random === undefined) return [];
	const text = (value: number) => upTo(value, decimalsOf(value, 3));
	const residual =
		family === "gaussian" ? [["Residual standard deviation", text(Math.sqrt(dispersion!))]] : [];
	return [
		{
			title: `Random intercepts of ${clustersText(random)}`,
			columns: ["Quantity", "Estimate"],
			rows: [
				["Standard deviation", text(random.standardDeviation)],
				...residual,
				["Intraclass correlation", upTo(random.intraclassCorrelation, 3)],
			],
		},
	];
}

export function clusterNotes({
	randomIntercepts: random,
	siteStrata,
	clusterStrata,
	family,
}: GlmFit): string[] {
	if (clusterStrata)
		return [`Each of the ${countedText(clusterStrata)} has its own intercept, which is not reported.`];
	if (siteStrata !== undefined)
		return [
			`Each of the ${countText(siteStrata)} organizations has its own intercept, which is not reported.`,
		];
	if (random === undefined) return [];
	return [
		`The intraclass correlation is the proportion of the variance not explained by the fixed effects that is due to the random intercepts.${CORRELATION_SCALES[family]}`,
		...(family === "gaussian" ? [] : [`The likelihood is integrated by ${nameIntegration(random)}.`]),
		...(family === "binomial" ? ["The odds ratios are conditional on the cluster."] : []),
		...(random.method === "reml"
			? [
					"The log likelihood and the AIC are restricted (REML), so they cannot be used to compare models with different terms.",
				]
			: []),
	];
}

/** Continues "fitted the linear regression y ~ x", with a leading comma. It is empty for other models. */
export function clusterMethod({
	randomIntercepts: random,
	siteStrata,
	clusterStrata,
	family,
}: GlmFit): string {
	if (clusterStrata)
		return `, in which each of ${countedText(clusterStrata)} has a fixed intercept that its organization profiled out`;
	if (siteStrata !== undefined)
		return `, in which each of ${countText(siteStrata)} organizations has a fixed intercept that it profiled out`;
	if (random === undefined) return "";
	const integration = family === "gaussian" ? "" : ` and ${nameIntegration(random)}`;
	return `, in which ${clustersText(random)} have normal random intercepts, by ${random.method === "reml" ? "restricted " : ""}maximum likelihood${integration}`;
}

function nameIntegration({ integration }: RandomIntercepts): string {
	return integration === "laplace" ? "Laplace's approximation" : "adaptive quadrature";
}

export function clusterRows({ randomIntercepts: random, siteStrata, clusterStrata }: GlmFit) {
	if (clusterStrata)
		return [
			{ quantity: "clusters", term: `strata(${clusterStrata.column})`, estimate: clusterStrata.clusters },
		];
	if (siteStrata !== undefined) return [{ quantity: "siteStrata", estimate: siteStrata }];
	if (random === undefined) return [];
	return (["clusters", "standardDeviation", "intraclassCorrelation"] as const).map((quantity) => ({
		quantity,
		term: `(1 | ${random.column ?? random.cluster})`,
		estimate: random[quantity],
		note: random.method,
	}));
}

function clustersText({ clusters, cluster, column = SITE }: RandomIntercepts): string {
	return cluster === "person" ? `${countText(clusters)} persons` : countedText({ column, clusters });
}
