/** The forest plots and tidy rows of a meta-analysis. */

import { type Figure, pagedFigures } from "#src/charts/figure.ts";
import { type ForestRow, forestPlots } from "#src/charts/forestPlot.ts";
import { listText } from "#src/jobs/results/methods.ts";
import type { Coefficient, Estimate, MetaAnalysis } from "../contract/answer.ts";
import type { KindReport } from "../contract/presentation.ts";
import type { Context } from "../presentation/context.ts";
import { listDispersionRows } from "../presentation/dispersionText.ts";
import { effectName, INTERCEPT } from "../presentation/fitSection.ts";
import { fixed, percentText, pStatement } from "../presentation/numbers.ts";
import { forestPlace, siteRows } from "../presentation/siteTables.ts";
import { isOfSpline } from "../presentation/splineFigures.ts";
import {
	createPooledFormat,
	type Heterogeneity,
	isPooled,
	labeled,
	omissionNotes,
	predictionText,
	type Site,
	siteLabel,
	tauText,
	UNADJUSTED,
} from "./section.ts";

export const metaAnalysisReport: KindReport<MetaAnalysis> = {
	rows: (result, context) => [...metaAnalysisRows(result), ...listDispersionRows(result, context)],
	figures: metaAnalysisFigures,
};

function metaAnalysisFigures(answer: MetaAnalysis, context: Context): Figure[] {
	const drawn = answer.pooled.filter((one) => isPooled(one) && !isOfSpline(one.term, answer));
	const result = labeled({ ...answer, pooled: drawn }, context);
	const [effect, isRatio] = [effectName(result), result.ratio !== undefined];
	const effectText = createPooledFormat(answer);
	const rowOf = (label: string, role: ForestRow["role"], one: Coefficient): ForestRow => ({
		label,
		role,
		...forestPlace(one),
		effectText: effectText(one),
	});
	const shown = result.pooled.filter(({ term }) => term !== INTERCEPT || answer.pooled.length === 1);
	return shown.flatMap(({ term, sites, fixed: common, random, heterogeneity: spread, fullyAdjusted }) => {
		const rows: ForestRow[] = [
			...sites.map((one) => ({
				...rowOf(siteLabel(one, context), "single", one),
				weight: one.randomWeight,
				pText: `${percentText(one.randomWeight)}%`,
			})),
			rowOf("Fixed effect", "pooled", common),
			rowOf("Random effects", "pooled", random),
		];
		if (spread)
			rows.push({
				label: "Prediction interval",
				role: "range",
				...forestPlace(spread.prediction),
				effectText: predictionText(spread),
			});
		if (fullyAdjusted)
			rows.push(
				rowOf(`Fixed, without ${UNADJUSTED}`, "pooled", fullyAdjusted.fixed),
				rowOf(`Random, without ${UNADJUSTED}`, "pooled", fullyAdjusted.random),
			);
		const heterogeneity = spread
			? ` Heterogeneity: I² = ${percentText(spread.iSquared)}%, tau² = ${tauText(spread)}, Q = ${fixed(spread.q, 2)} with ${spread.degreesOfFreedom} df, ${pStatement(spread.pValue)}.`
			: "";
		const caption = `Squares are the sites' estimates, with areas that reflect their random-effects weights. Lines and diamonds are 95% intervals; an arrow marks one that runs off the axis. The dashed line marks no effect.${heterogeneity}`;
		return pagedFigures(
			`${effect}s of ${term} by site`,
			[caption, ...omissionNotes(sites, context)].join(" "),
			forestPlots({ effect, isRatio, rows, titles: ["Site", "Weight"] }),
		);
	});
}

function pooledNote(sites: readonly Site[]): string | undefined {
	const omitted = new Set(sites.flatMap(({ notAdjustedFor = [] }) => notAdjustedFor));
	return omitted.size === 0
		? undefined
		: `Includes sites that are not adjusted for ${listText([...omitted])}.`;
}

/** A row's `group` is a site, `fixed`, `random`, `prediction`, `fixedFullyAdjusted` or `randomFullyAdjusted`. */
function metaAnalysisRows(result: MetaAnalysis) {
	const effectRows = (term: string, group: string, { ratio, ...values }: Estimate & { ratio?: Estimate }) => [
		{ quantity: "coefficient", ...values, term, group },
		...(ratio ? [{ quantity: `${result.ratio}Ratio`, ...ratio, term, group }] : []),
	];
	const heterogeneityRows = (term: string, { q, degreesOfFreedom, pValue, ...rest }: Heterogeneity) => [
		...effectRows(term, "prediction", rest.prediction),
		{ quantity: "test", term, statistic: q, degreesOfFreedom, pValue, note: "Cochran's Q" },
		{ quantity: "tauSquared", term, estimate: rest.tauSquared },
		{ quantity: "iSquared", term, estimate: rest.iSquared },
	];
	return [
		...result.pooled.flatMap(({ term, sites, fixed: common, random, heterogeneity, fullyAdjusted }) => [
			...sites.flatMap(({ site, fixedWeight, randomWeight, notAdjustedFor, ...own }) => [
				...effectRows(term, site, own).map((row) => ({
					...row,
					note: notAdjustedFor && `Not adjusted for ${listText(notAdjustedFor)}.`,
				})),
				{ quantity: "fixedWeight", term, group: site, estimate: fixedWeight },
				{ quantity: "randomWeight", term, group: site, estimate: randomWeight },
			]),
			...(heterogeneity
				? [
						...effectRows(term, "fixed", common),
						...effectRows(term, "random", random),
						...heterogeneityRows(term, heterogeneity),
					].map((row) => ({ note: pooledNote(sites), ...row }))
				: []),
			...(fullyAdjusted
				? [
						...effectRows(term, "fixedFullyAdjusted", fullyAdjusted.fixed),
						...effectRows(term, "randomFullyAdjusted", fullyAdjusted.random),
					]
				: []),
		]),
		...result.references.map(({ column, level }) => ({ quantity: "reference", term: column, level })),
		...result.sites.flatMap((one) => siteRows(one, one.site)),
	];
}
