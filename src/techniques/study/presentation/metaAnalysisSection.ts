/** A meta-analysis as tables, forest plots, a methods sentence and tidy rows. */
import { type Figure, pagedFigures } from "../../../charts/figure.ts";
import { type ForestRow, forestPlots } from "../../../charts/forestPlot.ts";
import type { PrintedTable } from "../../../jobs/results/presentation.ts";
import type { Coefficient, Estimate, MetaAnalysis, PooledTerm } from "../contract/answer.ts";
import { type Context, groupText, type SectionBody } from "./context.ts";
import { ERRORS, effectName, effectText, INTERCEPT } from "./fitSection.ts";
import { decimalsOf, estimateText, fixed, NO_VALUE, percentText, pStatement, pText } from "./numbers.ts";
import { countCells, countTitles, forestPlace, modelSentence, modelText, siteRows } from "./siteTables.ts";
import { isOfSpline } from "./splineFigures.ts";
import { termLabeler } from "./termRows.ts";

type Heterogeneity = NonNullable<PooledTerm["heterogeneity"]>;

/** Returns the result with each term's label in place of its name. */
function labeled(result: MetaAnalysis, context: Context): MetaAnalysis {
	const labelOfTerm = termLabeler({ ...result, kind: result.model === "cox" ? "cox" : "glm" }, context);
	return { ...result, pooled: result.pooled.map((one) => ({ ...one, term: labelOfTerm(one.term) })) };
}

/** One site's estimate has nothing to be pooled with. */
function isPooled({ sites }: PooledTerm): boolean {
	return sites.length > 1;
}

function poolingNotes({ pooled, errors }: MetaAnalysis): string[] {
	const advice = "A glm or cox analysis of all records together needs fewer at each site.";
	if (pooled.length === 0) return [`No site has an estimate. ${advice}`];
	if (!pooled.some(isPooled)) return [`Only one site has estimates, so nothing is pooled. ${advice}`];
	return [
		`The sites' ${ERRORS[errors]} count as known. With few sites, tau² and I² are very uncertain.`,
		...(pooled.every(isPooled) ? [] : ["A term that only one site estimates is not pooled."]),
	];
}

export function metaAnalysisSection(answer: MetaAnalysis, context: Context): SectionBody {
	const result = labeled(answer, context);
	const { pooled, references } = result;
	const referenceTexts = references.map(({ column, level }) => groupText(column, level, context));
	const tables = [pooledTable(result), heterogeneityTable(result), estimatesTable(result, context)];
	return {
		summary: [modelSentence(result), "Each site fitted it to its own records."],
		tables: [...tables.filter(({ rows }) => rows.length > 0), sitesTable(result, context)],
		notes: [
			...(references.length === 0 ? [] : [`Reference levels at every site: ${referenceTexts.join("; ")}.`]),
			...poolingNotes(result),
			...(result.ratio && pooled[0]?.term === INTERCEPT
				? [`The intercept gives the baseline ${result.ratio}, not a ratio.`]
				: []),
		],
	};
}

function pooledTable(result: MetaAnalysis): PrintedTable {
	return {
		title: `Pooled ${effectName(result).toLowerCase()}s (95% CI)`,
		columns: ["Term", "Sites", "Fixed effect", "p", "Random effects", "p"],
		rows: result.pooled
			.filter(isPooled)
			.map(({ term, sites, fixed: common, random }) => [
				term,
				String(sites.length),
				...[common, random].flatMap((one) => [effectText(one), pText(one.pValue)]),
			]),
	};
}

function heterogeneityTable({ pooled }: MetaAnalysis): PrintedTable {
	const cellsOf = (one: Heterogeneity) => [
		fixed(one.q, 2),
		pText(one.pValue),
		percentText(one.iSquared),
		tauText(one),
		predictionText(one),
	];
	return {
		title: "Heterogeneity",
		columns: ["Term", "Q", "p", "I² (%)", "tau²", "95% prediction interval"],
		rows: pooled.flatMap(({ term, heterogeneity }) =>
			heterogeneity ? [[term, ...cellsOf(heterogeneity)]] : [],
		),
	};
}

function estimatesTable(result: MetaAnalysis, { nameOf }: Context): PrintedTable {
	const rows = result.pooled.flatMap(({ term, sites }) => [
		[term, "", "", ""],
		...sites.map((one) => [
			nameOf(one.site),
			effectText(one),
			percentText(one.fixedWeight),
			percentText(one.randomWeight),
		]),
	]);
	const weights = result.pooled.some(isPooled) ? ["Fixed weight (%)", "Random weight (%)"] : [];
	const columns = ["Term and site", `${effectName(result)} (95% CI)`, ...weights];
	return {
		title: "Estimates by site",
		columns,
		rows: rows.map((cells) => cells.slice(0, columns.length)),
		indented: rows.flatMap((cells, at) => (cells[1] === "" ? [] : [at])),
	};
}

function sitesTable(result: MetaAnalysis, { nameOf }: Context): PrintedTable {
	const titles = countTitles(result);
	const statusOf = (site: string) => {
		const lacking = result.pooled.filter(({ sites }) => !sites.some((one) => one.site === site));
		return lacking.length === 0 ? "Included" : `No estimate of ${lacking.map(({ term }) => term).join(", ")}`;
	};
	return {
		title: "Sites",
		columns: ["Site", ...titles, "Status"],
		rows: result.sites.map((one) =>
			"excluded" in one
				? [nameOf(one.site), ...titles.map(() => NO_VALUE), `Excluded. ${one.excluded.reason}`]
				: [nameOf(one.site), ...countCells(one), statusOf(one.site)],
		),
	};
}

function tauText({ tauSquared }: Heterogeneity): string {
	return tauSquared === 0 ? "0" : fixed(tauSquared, decimalsOf(tauSquared, 2));
}

function predictionText({ prediction }: Heterogeneity): string {
	const text = estimateText(prediction.ratio ?? prediction, prediction.ratio !== undefined);
	return text.slice(text.indexOf("(") + 1, -1);
}

export function metaAnalysisFigures(answer: MetaAnalysis, context: Context): Figure[] {
	const drawn = answer.pooled.filter((one) => isPooled(one) && !isOfSpline(one.term, answer));
	const result = labeled({ ...answer, pooled: drawn }, context);
	const [effect, isRatio] = [effectName(result), result.ratio !== undefined];
	const rowOf = (label: string, role: ForestRow["role"], one: Coefficient): ForestRow => ({
		label,
		role,
		...forestPlace(one),
		effectText: effectText(one),
	});
	const shown = result.pooled.filter(({ term }) => term !== INTERCEPT || answer.pooled.length === 1);
	return shown.flatMap(({ term, sites, fixed: common, random, heterogeneity: spread }) => {
		const rows: ForestRow[] = [
			...sites.map((one) => ({
				...rowOf(context.nameOf(one.site), "single", one),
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
		const heterogeneity = spread
			? ` Heterogeneity: I² = ${percentText(spread.iSquared)}%, tau² = ${tauText(spread)}, Q = ${fixed(spread.q, 2)} with ${spread.degreesOfFreedom} df, ${pStatement(spread.pValue)}.`
			: "";
		const caption = `Squares are the sites' estimates, with areas by their random-effects weights. Lines and diamonds are 95% intervals; an arrow marks one that runs off the axis. The dashed line is no effect.${heterogeneity}`;
		return pagedFigures(
			`${effect}s of ${term} by site`,
			caption,
			forestPlots({ effect, isRatio, rows, titles: ["Site", "Weight"] }),
		);
	});
}

/** @param fitDetails continues the sentence about one site's fit */
export function metaAnalysisText(result: MetaAnalysis, { spec }: Context, fitDetails: string): string {
	const included = result.sites.filter((one) => !("excluded" in one)).length;
	const adjusted = "knappHartung" in spec && spec.knappHartung ? " and the Knapp-Hartung adjustment" : "";
	const fitted = `fitted ${modelText(result)} separately at ${included} of ${result.sites.length} organizations${fitDetails}`;
	if (!result.pooled.some(isPooled))
		return `${fitted}, and pooled nothing, because fewer than two organizations had estimates`;
	return `${fitted}, pooled each coefficient by inverse-variance weighting with a fixed effect and with random effects (REML${adjusted}), and described heterogeneity by Cochran's Q, I², tau² and a prediction interval`;
}

/** A row's `group` is a site, `fixed`, `random` or `prediction`. */
export function metaAnalysisRows(result: MetaAnalysis) {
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
		...result.pooled.flatMap(({ term, sites, fixed: common, random, heterogeneity }) => [
			...sites.flatMap(({ site, fixedWeight, randomWeight, ...own }) => [
				...effectRows(term, site, own),
				{ quantity: "fixedWeight", term, group: site, estimate: fixedWeight },
				{ quantity: "randomWeight", term, group: site, estimate: randomWeight },
			]),
			...(heterogeneity
				? [
						...effectRows(term, "fixed", common),
						...effectRows(term, "random", random),
						...heterogeneityRows(term, heterogeneity),
					]
				: []),
		]),
		...result.references.map(({ column, level }) => ({ quantity: "reference", term: column, level })),
		...result.sites.flatMap((one) => siteRows(one, one.site)),
	];
}
