/** A meta-analysis as tables and a methods sentence. */
import { listText } from "#src/jobs/results/methods.ts";
import type { PrintedTable } from "#src/jobs/results/presentation.ts";
import type { Coefficient, FittedSite, MetaAnalysis, PooledTerm } from "../contract/answer.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import { describeFinding } from "../findings/shared.ts";
import { SITE } from "../formula/columns.ts";
import { type Context, groupText, labelOf, type SectionBody } from "../presentation/context.ts";
import { describeDispersion, diagnoseDispersion } from "../presentation/dispersionText.ts";
import {
	createEffectFormat,
	ERRORS,
	effectName,
	fitText,
	horizonText,
	INTERCEPT,
} from "../presentation/fitSection.ts";
import { listModelEvents } from "../presentation/groupCounts.ts";
import { decimalsOf, estimateText, fixed, NO_VALUE, percentText, pText } from "../presentation/numbers.ts";
import { sortBySite } from "../presentation/siteOrder.ts";
import { countCells, countTitles, modelSentence, modelText } from "../presentation/siteTables.ts";
import { hiddenNotes, isFew, type Rules, shownEvents, shownGroupEvents } from "../presentation/smallCells.ts";
import { termLabeler } from "../presentation/termRows.ts";
import type { MetaAnalysisSpec } from "./keys.ts";

export type Heterogeneity = NonNullable<PooledTerm["heterogeneity"]>;
export type Site = Pick<FittedSite, "site" | "notAdjustedFor">;

export const UNADJUSTED = "‡";

export const metaAnalysisPresentation: KindPresentation<MetaAnalysisSpec, MetaAnalysis> = {
	title: () => "Meta-analysis",
	plainName: () => "meta-analysis",
	section: metaAnalysisSection,
	method: (result, context) =>
		metaAnalysisText(result, context, horizonText(context) + fitText(result, context)),
	diagnose: (result, spec, earlier) =>
		result.pooled.length === 0 ? [] : diagnoseDispersion({ ...result, family: result.model }, spec, earlier),
	sortSites: (result, context) => ({
		...result,
		sites: sortBySite(result.sites, context),
		pooled: result.pooled.map((term) => ({ ...term, sites: sortBySite(term.sites, context) })),
	}),
};

export const metaAnalysisCells: SmallCells<MetaAnalysis> = {
	listCounts: (result) => ({
		groups: result.sites.flatMap((one) => ("records" in one ? { ...one, by: SITE, group: one.site } : [])),
		events: listModelEvents(result),
	}),
	hideFields(result, rules) {
		// The total of events would give a site's hidden ones away.
		const hidesTotal =
			!rules.events && result.sites.some((one) => "events" in one && shownEvents(one, rules) === null);
		return {
			...(hidesTotal && { events: null }),
			sites: result.sites.map((one) => ("excluded" in one ? one : hideSiteCounts(one, result, rules))),
		};
	},
};

export function siteLabel({ site, notAdjustedFor }: Site, { nameOf }: Context): string {
	return notAdjustedFor ? `${nameOf(site)} ${UNADJUSTED}` : nameOf(site);
}

function omittedText({ notAdjustedFor = [] }: Site, context: Context): string {
	return listText(notAdjustedFor.map((term) => labelOf(term, context)));
}

/** Explains the mark of {@link siteLabel}. */
export function omissionNotes(sites: readonly Site[], context: Context): string[] {
	const texts = sites.flatMap((one) =>
		one.notAdjustedFor ? `${context.nameOf(one.site)} is not adjusted for ${omittedText(one, context)}` : [],
	);
	return texts.length === 0 ? [] : [`${UNADJUSTED} ${texts.join("; ")}.`];
}

/** Hides small counts. If a site has dropped few records, the others' would give them away. Any number may be a few persons'. */
function hideSiteCounts(site: FittedSite, { sites, dropped }: MetaAnalysis, rules: Rules) {
	const fitted = sites.filter((one) => "records" in one);
	const hidesDropped =
		rules.setting.hasPersons || rules.size || rules.flowTexts?.incomplete
			? dropped > 0
			: fitted.some((one) => isFew(one.dropped, rules));
	return {
		...site,
		...(site.events !== undefined && { events: shownGroupEvents(site, fitted, rules) }),
		...(hidesDropped && { dropped: null }),
	};
}

/** Returns the result with each term's label in place of its name. */
export function labeled(result: MetaAnalysis, context: Context): MetaAnalysis {
	const labelOfTerm = termLabeler(result, context);
	return { ...result, pooled: result.pooled.map((one) => ({ ...one, term: labelOfTerm(one.term) })) };
}

/** One site's estimate has nothing to be pooled with. */
export function isPooled({ sites }: PooledTerm): boolean {
	return sites.length > 1;
}

function poolingNotes({ pooled, errors }: MetaAnalysis): string[] {
	const advice = "A glm or cox analysis of all records together needs fewer records at each site.";
	if (pooled.length === 0) return [`No site has an estimate. ${advice}`];
	if (!pooled.some(isPooled)) return [`Only one site has estimates, so nothing is pooled. ${advice}`];
	return [
		`The sites' ${ERRORS[errors]} are treated as known. With few sites, tau² and I² are very uncertain.`,
		...(pooled.every(isPooled) ? [] : ["A term that only one site estimates is not pooled."]),
	];
}

function metaAnalysisSection(answer: MetaAnalysis, context: Context): SectionBody {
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
			...describeDispersion({ ...result, family: result.model }, context),
			...(result.ratio && pooled[0]?.term === INTERCEPT
				? [`The intercept gives the baseline ${result.ratio}, not a ratio.`]
				: []),
		],
	};
}

/** All of a meta-analysis's tables and figures have the same decimals. */
export function createPooledFormat({ pooled }: MetaAnalysis): (one: Coefficient) => string {
	return createEffectFormat(
		pooled.flatMap(({ term, fixed, sites }) => [fixed, ...sites].map((one) => ({ ...one, term }))),
	);
}

function pooledTable(result: MetaAnalysis): PrintedTable {
	const effectText = createPooledFormat(result);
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
	const effectText = createPooledFormat(result);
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
				? [nameOf(one.site), ...titles.map(() => NO_VALUE), `Excluded. ${describeFinding(one.excluded)}`]
				: [nameOf(one.site), ...countCells(one, context), statusOf(one)],
		),
	};
}

export function tauText({ tauSquared }: Heterogeneity): string {
	return tauSquared === 0 ? "0" : fixed(tauSquared, decimalsOf(tauSquared, 2));
}

export function predictionText({ prediction }: Heterogeneity): string {
	const text = estimateText(prediction.ratio ?? prediction, prediction.ratio !== undefined);
	return text.slice(text.indexOf("(") + 1, -1);
}

/** @param fitDetails continues the sentence about one site's fit */
function metaAnalysisText(result: MetaAnalysis, { spec }: Context, fitDetails: string): string {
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
