/** What the keys of an exact Cox model mean under the public schema, and which combinations are refused. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { findColumn, SITE } from "../formula/columns.ts";
import { designOf } from "../formula/design.ts";
import type { Design } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import { adaptiveBaseline, adaptiveLength } from "./adaptiveBaseline.ts";
import type { Baselines } from "./baselines.ts";
import { commonBaseline, commonLength } from "./commonBaseline.ts";
import { type CompetingEvents, findCompetingEvents } from "./competingEvents.ts";
import { checkAdditions } from "./coxAdditions.ts";
import { MAX_INTERVAL_SUMS } from "./intervals.ts";
import { readSplit, type Split, splitDesign } from "./splitFollowUp.ts";
import type { CoxSpec } from "./survivalKeys.ts";
import { checkHorizon, timeGridOf } from "./timeGrid.ts";

/** The limits of a common baseline with `step`, over all strata: its cells, and its cells × (terms + 1). */
const MAX_CELLS = 2000;
const MAX_CELL_VALUES = 30_000;
/** The limit without `step`. */
const MAX_COMMON_STRATA = 100;

interface CommonBaseline {
	/** The limits of its sums before the first step of the fit, and the words of its longest sum. */
	readonly maxSums: number;
	readonly maxLength: number;
	prepare(pool: Guarded, events: number): Steps<ExactSum, Baselines>;
}

export interface CoxModel {
	readonly spec: CoxSpec;
	readonly setting: StudySetting;
	/** With `split`, it has the periods' terms and strata. */
	readonly design: Design;
	readonly split: Split | undefined;
	/** Present in a Fine-Gray model. */
	readonly competing: CompetingEvents | undefined;
	/** Present if the baseline is common. */
	readonly common: CommonBaseline | undefined;
}

/** @throws AlthingError `job.invalid` for a bad formula */
export function coxDesignOf(
	{ formula, reference, weights, horizon, baseline }: CoxSpec,
	setting: StudySetting,
): Design {
	const column = weights !== undefined && findColumn(setting, weights) !== undefined ? weights : undefined;
	return designOf(formula, setting, {
		survival: true,
		reference,
		weights: column,
		horizon,
		hasTimeGrid: baseline === "common",
	});
}

/** @throws AlthingError `job.invalid` for a bad formula or combination of keys */
export function coxModelOf(spec: CoxSpec, setting: StudySetting): CoxModel {
	const design = coxDesignOf(spec, setting);
	if (design.terms.length === 0)
		throw refuseJob(
			"The Cox model has no covariate to estimate. Add one to the formula; strata() and offset() do not count. To get survival curves without covariates, use a kaplan_meier analysis.",
		);
	const hasSiteTerm = design.factors.some(({ name }) => name === SITE);
	if (spec.baseline === "common" ? design.usesSite && spec.step !== undefined : hasSiteTerm)
		throw refuseJob(
			"site() as a term needs `baseline: common` without `step`. With `baseline: per_site`, the default, each organization's own baseline hazard absorbs it.",
		);
	if (spec.baseline === "common" && design.strata.some((name) => name.includes(SITE)))
		throw refuseJob(
			"strata(site()) gives each organization its own baseline hazard. Remove either that term or `baseline: common`.",
		);
	if (spec.baseline === "common" && design.grouping !== undefined)
		throw refuseJob(
			`strata(${design.grouping}) gives each cluster its own baseline hazard. Remove either that term or \`baseline: common\`.`,
		);
	if (design.start !== undefined && spec.baseline === "common" && spec.step !== undefined)
		throw refuseJob(
			"Surv(start, stop, event) cannot use `step`. Remove `step` to let the study choose the intervals.",
		);
	if (spec.proportionalHazardsTest && (spec.baseline === "common" || spec.ridge))
		throw refuseJob(
			"`proportionalHazardsTest` cannot be combined with `baseline: common` or `ridge`. Run the test in a second analysis without those keys.",
		);
	if (
		spec.revealTimes &&
		spec.proportionalHazardsTest !== "km" &&
		(spec.baseline !== "common" || spec.step !== undefined)
	)
		throw refuseJob(
			"`revealTimes` applies only to `baseline: common` without `step`, and to the transform km. Remove it.",
		);
	const end = findEnd(design, spec.horizon);
	if (spec.proportionalHazardsTest === "km" && !(end > 0 && Number.isFinite(end)))
		throw refuseJob(
			`The transform km needs a positive, finite upper bound for ${design.time!.name}. Change the bounds, or set a horizon.`,
		);
	checkHorizon(design.time!.bounds, spec.horizon);
	checkAdditions(spec, design);

	const split = spec.splitAt && readSplit(design, spec.splitAt, spec.splitTerms);
	const fitted = split ? splitDesign(design, split) : design;
	const competing = spec.competing && findCompetingEvents(spec.formula, spec.competing, setting);
	return { spec, setting, design: fitted, split, competing, common: commonOf(spec, fitted, competing) };
}

/** Returns the latest time that a fit can see, which may be infinite. */
export function findEnd({ time }: Design, horizon: number | undefined): number {
	return Math.min(time!.bounds[1], horizon ?? Number.POSITIVE_INFINITY);
}

function commonOf(
	{ baseline, step, horizon, ...keys }: CoxSpec,
	design: Design,
	competing: CompetingEvents | undefined,
): CommonBaseline | undefined {
	const { time, terms, strata } = design;
	if (baseline !== "common") {
		if (step === undefined) return undefined;
		throw refuseJob("`step` applies only to `baseline: common`. Remove it to use the exact times.");
	}

	const [count, p] = [Math.max(1, strata.length), terms.length];
	if (step !== undefined) {
		const cells = Math.min(MAX_CELLS, MAX_CELL_VALUES / (p + 1)) / count;
		const grid = timeGridOf(time!.bounds, { step, horizon }, Math.max(1, Math.floor(cells)));
		return {
			maxSums: 2,
			maxLength: commonLength(grid.cells * count, p),
			prepare: (pool) => commonBaseline(pool, grid),
		};
	}

	const end = findEnd(design, horizon);
	if (!(end > 0 && Number.isFinite(end)))
		throw refuseJob(
			`A common baseline needs a positive, finite upper bound for ${time!.name}. Change the bounds, or set a horizon.`,
		);
	if (count > MAX_COMMON_STRATA)
		throw refuseJob(
			`A common baseline allows at most ${MAX_COMMON_STRATA} strata, and this model has ${count}. Stratify by fewer columns.`,
		);
	return {
		maxSums: MAX_INTERVAL_SUMS + (competing ? 2 : 1),
		maxLength: adaptiveLength(count, p),
		prepare(pool, events) {
			const markCompeting = competing && markCompetingRows(pool, competing, end);
			return adaptiveBaseline(pool, end, events, { ...keys, markCompeting });
		},
	};
}

/** No event follows the end of the follow-up, so the rows that reach it count as censored, whatever their cause. */
function markCompetingRows({ frameOf }: Guarded, { values }: CompetingEvents, end: number) {
	return (table: StudyTable) => {
		const [{ time, sourceRows }, isCompeting] = [frameOf(table), values(table)];
		return time.map((own, row) => (own < end ? isCompeting[sourceRows[row]!]! : 0));
	};
}
