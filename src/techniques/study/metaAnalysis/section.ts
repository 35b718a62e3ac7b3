/** A meta-analysis as tables, forest plots, a methods sentence and tidy rows. */
import { type Figure, pagedFigures } from "../../../charts/figure.ts";
import { type ForestRow, forestPlots } from "../../../charts/forestPlot.ts";
import { listText } from "../../../jobs/results/methods.ts";
import type { PrintedTable } from "../../../jobs/results/presentation.ts";
import type { Coefficient, Estimate, FittedSite, MetaAnalysis, PooledTerm } from "../contract/answer.ts";
import { type Context, groupText, labelOf, type SectionBody } from "../presentation/context.ts";
import { describeDispersion } from "../presentation/dispersionText.ts";
import { ERRORS, effectName, effectText, INTERCEPT } from "../presentation/fitSection.ts";
import {
	decimalsOf,
	estimateText,
	fixed,
	NO_VALUE,
	percentText,
	pStatement,
	pText,
} from "../presentation/numbers.ts";
import {
	countCells,
	countTitles,
	forestPlace,
	modelSentence,
	modelText,
	siteRows,
} from "../presentation/siteTables.ts";
import { hiddenNotes, isFew, shownGroupEvents } from "../presentation/smallCells.ts";
import { isOfSpline } from "../presentation/splineFigures.ts";
import { termLabeler } from "../presentation/termRows.ts";

type Heterogeneity = NonNullable<PooledTerm["heterogeneity"]>;
type Site = Pick<FittedSite, "site" | "notAdjustedFor">;

const UNADJUSTED = "‡";

function siteLabel({ site, notAdjustedFor }: Site, { nameOf }: Context): string {
	return notAdjustedFor ? `${nameOf(site)} ${UNADJUSTED}` : nameOf(site);
}

function omittedText({ notAdjustedFor = [] }: Site, context: Context): string {
	return listText(notAdjustedFor.map((term) => labelOf(term, context)));
}

/** Explains the mark of {@link siteLabel}. */
function omissionNotes(sites: readonly Site[], context: Context): string[] {
	const texts = sites.flatMap((one) =>
		one.notAdjustedFor ? `${context.nameOf(one.site)} is not adjusted for ${omittedText(one, context)}` : [],
	);
	return texts.length === 0 ? [] : [`${UNADJUSTED} ${texts.join("; ")}.`];
}

/** Hides small counts. If a site has dropped few records, the others' would give them away. Any number may be a few persons'. */
function shownCounts(site: FittedSite, { sites, dropped }: MetaAnalysis, context: Context) {
	const hidesDropped =
		context.setting.hasPersons || context.flowTexts?.incomplete
			? dropped > 0
			: sites.some((one) => "dropped" in one && isFew(one.dropped, context));
	return {
		...site,
		...(site.events !== undefined && {
			events: shownGroupEvents(
				site,
				sites.filter((one) => "records" in one),
				context,
			),
		}),
		...(hidesDropped && { dropped: null }),
	};
}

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
	const sites = sitesTable(result, context);
	const tables = [pooledTable(result), heterogeneityTable(result), estimatesTable(result, context)];
	return {
		summary: [modelSentence(result), "Each site fitted it to its own records."],
		tables: [...tables.filter(({ rows }) => rows.length > 0), sites],
		notes: [
			...(references.length === 0 ? [] : [`Reference levels at every site: ${referenceTexts.join("; ")}.`]),
			...omissionNotes(result.sites, context),
			...hiddenNotes(sites.rows, context),
			...poolingNotes(result),
			...describeDispersion(result, context),
			...(result.ratio && pooled[0]?.term === INTERCEPT
				? [`The intercept gives the baseline ${result.ratio}, not a ratio.`]
				: []),
		],
	};
}

function pooledTable(result: MetaAnalysis): PrintedTable {
	const cellsOf = (sites: readonly Site[], pooled: Pick<PooledTerm, "fixed" | "random">) => [
		String(sites.length),
		...[pooled.fixed, pooled.random].flatMap((one) => [effectText(one), pText(one.pValue)]),
	];
	const rows = result.pooled.filter(isPooled).flatMap((one) => {
		const { term, sites, fullyAdjusted } = one;
		const adjusted = sites.filter(({ notAdjustedFor }) => notAdjustedFor === undefined);
		return [
			[adjusted.length < sites.length ? `${term} ${UNADJUSTED}` : term, ...cellsOf(sites, one)],
			...(fullyAdjusted ? [[`${term}, fully adjusted`, ...cellsOf(adjusted, fullyAdjusted)]] : []),
		];
	});
	return {
		title: `Pooled ${effectName(result).toLowerCase()}s (95% CI)`,
		columns: ["Term", "Sites", "Fixed effect", "p", "Random effects", "p"],
		rows,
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

function estimatesTable(result: MetaAnalysis, context: Context): PrintedTable {
	const rows = result.pooled.flatMap(({ term, sites }) => [
		[term, "", "", ""],
		...sites.map((one) => [
			siteLabel(one, context),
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

function sitesTable(result: MetaAnalysis, context: Context): PrintedTable {
	const { nameOf } = context;
	const titles = countTitles(result);
	const statusOf = (own: Site) => {
		const lacking = result.pooled.filter(({ sites }) => !sites.some((one) => one.site === own.site));
		const remarks = [
			...(own.notAdjustedFor ? [`Not adjusted for ${omittedText(own, context)}`] : []),
			...(lacking.length > 0 ? [`No estimate of ${lacking.map(({ term }) => term).join(", ")}`] : []),
		];
		return remarks.join(". ") || "Included";
	};
	return {
		title: "Sites",
		columns: ["Site", ...titles, "Status"],
		rows: result.sites.map((one) =>
			"excluded" in one
				? [nameOf(one.site), ...titles.map(() => NO_VALUE), `Excluded. ${one.excluded.reason}`]
				: [nameOf(one.site), ...countCells(shownCounts(one, result, context), context), statusOf(one)],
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
		const caption = `Squares are the sites' estimates, with areas by their random-effects weights. Lines and diamonds are 95% intervals; an arrow marks one that runs off the axis. The dashed line is no effect.${heterogeneity}`;
		return pagedFigures(
			`${effect}s of ${term} by site`,
			[caption, ...omissionNotes(sites, context)].join(" "),
			forestPlots({ effect, isRatio, rows, titles: ["Site", "Weight"] }),
		);
	});
}

/** @param fitDetails continues the sentence about one site's fit */
export function metaAnalysisText(result: MetaAnalysis, { spec }: Context, fitDetails: string): string {
	const included = result.sites.filter((one) => !("excluded" in one)).length;
	const adjusted = "knappHartung" in spec && spec.knappHartung ? " and the Knapp-Hartung adjustment" : "";
	const omitting = result.sites.filter((one) => "notAdjustedFor" in one).length;
	const omissions =
		omitting === 0 ? "" : ` (at ${omitting} of them without the terms that were rare or constant there)`;
	const fitted = `fitted ${modelText(result)} separately at ${included} of ${result.sites.length} organizations${omissions}${fitDetails}`;
	if (!result.pooled.some(isPooled))
		return `${fitted}, and pooled nothing, because fewer than two organizations had estimates`;
	return `${fitted}, pooled each coefficient by inverse-variance weighting with a fixed effect and with random effects (REML${adjusted}), and described heterogeneity by Cochran's Q, I², tau² and a prediction interval`;
}

function pooledNote(sites: readonly Site[]): string | undefined {
	const omitted = new Set(sites.flatMap(({ notAdjustedFor = [] }) => notAdjustedFor));
	return omitted.size === 0
		? undefined
		: `Includes sites that are not adjusted for ${listText([...omitted])}.`;
}

/** A row's `group` is a site, `fixed`, `random`, `prediction`, `fixedFullyAdjusted` or `randomFullyAdjusted`. */
export function metaAnalysisRows(result: MetaAnalysis, context: Context) {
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
		...result.sites.flatMap((one) =>
			siteRows("excluded" in one ? one : shownCounts(one, result, context), one.site),
		),
	];
}
