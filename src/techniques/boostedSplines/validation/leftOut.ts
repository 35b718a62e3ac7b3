/**
 * Internal-external cross-validation (Steyerberg and Harrell 2016): each site's records are predicted by the model that was
 * fitted without that site. ../README.md explains which rows are withheld.
 */
import type { ScoredRows } from "#src/learning/performance/localRows.ts";
import type { PooledSettings } from "#src/learning/performance/pooled/settings.ts";
import { measureOwnSite, readSiteRows, siteRowLength } from "#src/learning/performance/pooled/sites.ts";
import { runLocally } from "#src/learning/performance/pooled/sums.ts";
import { findFollowUpEnd } from "#src/learning/survival/survivalForm.ts";
import { countOwnPieces, decodeOwnValues, encodeOwnValues } from "../../study/siteFits/ownValues.ts";
import { decodeModel } from "../model/encoding.ts";
import type { FoldFailure, LeftOutAnswer, LeftOutSite, WithheldRow } from "./answer.ts";
import { buildQuestion, listHorizons, type Measuring, measureRows, type TestSetting } from "./measuring.ts";
import type { OwnSite } from "./ownSite.ts";

/** What a site says of its own row before any row is sent. A site that its policy binds says no more than that. */
const VERDICT = { policy: 0, small_cell: 1, ready: 2 } as const;

type EndedFold =
	| { readonly status: "fitted"; readonly final: Uint8Array }
	| { readonly status: "failed"; readonly reason: FoldFailure };
type Reasons = readonly (WithheldRow | undefined)[];
type ScoreSite = (own: OwnSite) => ScoredRows | undefined;

/** Returns undefined, without a sum, if the job leaves out no site. */
export function* measureLeftOut(
	{ label, smallestCell, sites }: TestSetting,
	{ final, folds }: { readonly final: Uint8Array; readonly folds: readonly EndedFold[] },
): Measuring<LeftOutAnswer | undefined> {
	if (sites.length === 0) return undefined;
	const models = folds.map((fold) => (fold.status === "fitted" ? fold.final : undefined));
	const failures = folds.map((fold) => (fold.status === "failed" ? fold.reason : undefined));
	const covered = [...sites.keys()].filter((site) => models[site] !== undefined);
	const listWithheld = (reasons: Reasons): LeftOutSite[] =>
		sites.map((site, at) => ({ site, withheld: reasons[at] ?? "unmeasured" }));
	if (covered.length === 0) return { pooled: { refused: "no_model" }, sites: listWithheld(failures) };

	const wanted = listHorizons(label, final);
	const ends =
		wanted.length === 0 ? [] : covered.map((site) => findFollowUpEnd(decodeModel(models[site]!).baseline!));
	const horizons = wanted.filter((horizon) => ends.every((end) => horizon <= end));
	const settings = { question: buildQuestion(label, horizons), smallestCell };
	const score: ScoreSite = (own) => models[own.index] && own.scoreAll(models[own.index]!, settings.question);

	const reasons = yield* agreeOnRows(settings, failures, score);
	// The pooled figures of a single site are its own.
	if (covered.length === 1 && reasons[covered[0]!] !== undefined)
		return { pooled: { refused: "single_site" }, sites: listWithheld(reasons) };

	const pooled = yield* measureRows(settings, score);
	const dropped = horizons.length < wanted.length && { droppedHorizons: wanted.slice(horizons.length) };
	if ("refused" in pooled || !reasons.includes(undefined))
		return { pooled, sites: listWithheld(reasons), ...dropped };

	const rows = yield* collectRows(settings, reasons, score);
	const shown = readSiteRows(
		covered.map((site) => rows[site]!),
		pooled,
		settings,
	);
	const parts = sites.map((site, at): LeftOutSite => {
		const row = reasons[at] === undefined ? shown[covered.indexOf(at)] : undefined;
		return row === undefined ? { site, withheld: reasons[at] ?? "no_row" } : { site, ...row };
	});
	return { pooled, sites: parts, ...dropped };
}

/** Returns for each site why it sends no row, or undefined if it sends one. */
function* agreeOnRows(settings: PooledSettings, failures: Reasons, score: ScoreSite): Measuring<Reasons> {
	const { length } = failures;
	const compute = (own: OwnSite) => {
		const verdicts = new Float64Array(length);
		const rows = own.withholdsRow ? undefined : score(own);
		if (rows !== undefined)
			verdicts[own.index] = measureRow(settings, rows).some((value) => value !== 0)
				? VERDICT.ready
				: VERDICT.small_cell;
		return verdicts;
	};
	const verdicts = yield { name: "verdicts", length, span: "counts", compute };

	const reasons = failures.map((failure, site): WithheldRow | undefined => {
		if (failure !== undefined || verdicts[site] === VERDICT.ready) return failure;
		return verdicts[site] === VERDICT.small_cell ? "small_cell" : "policy";
	});
	// Every participant sees the rows that are sent, so hiding a second one afterward would be too late.
	const withheld = reasons.filter((reason, site) => reason !== undefined && failures[site] === undefined);
	if (withheld.length === 1 && reasons.includes(undefined))
		reasons[reasons.indexOf(undefined)] = "complement";
	return reasons;
}

/** Returns each site's row, which holds only zeros if it is withheld. */
function* collectRows(
	settings: PooledSettings,
	reasons: Reasons,
	score: ScoreSite,
): Measuring<Float64Array[]> {
	const shape = { values: siteRowLength(settings.question), sites: reasons.length };
	const compute = (own: OwnSite) => {
		// The policy is asked again, because a false total can replace this site's verdict.
		const rows = own.withholdsRow || reasons[own.index] !== undefined ? undefined : score(own);
		return encodeOwnValues(shape, own.index, rows === undefined ? [] : measureRow(settings, rows));
	};
	return decodeOwnValues(
		shape,
		yield { name: "rows", length: countOwnPieces(shape), span: "counts", compute },
	);
}

function measureRow(settings: PooledSettings, rows: ScoredRows): number[] {
	return runLocally(rows, measureOwnSite(settings));
}
