/** What the keys of an exact Cox model mean under the public schema, and which combinations are refused. */
import { AlthingError } from "../../../../crypto/error.ts";
import type { StudySetting } from "../contract/table.ts";
import { findColumn } from "../formula/columns.ts";
import { designOf } from "../formula/design.ts";
import type { Design } from "../formula/types.ts";
import type { CoxSpec } from "./survivalKeys.ts";
import { checkHorizon, type TimeGrid, timeGridOf } from "./timeGrid.ts";

/** The limits of a common baseline, over all strata: its cells, and its cells × (terms + 1). */
const MAX_CELLS = 2000;
const MAX_CELL_VALUES = 30_000;

export interface CoxModel {
	readonly spec: CoxSpec;
	readonly setting: StudySetting;
	readonly design: Design;
	/** Present if the baseline is common. */
	readonly grid: TimeGrid | undefined;
}

/** @throws AlthingError `job.invalid` for a bad formula */
export function coxDesignOf({ formula, reference, weights }: CoxSpec, setting: StudySetting): Design {
	const column = weights !== undefined && findColumn(setting, weights) !== undefined ? weights : undefined;
	return designOf(formula, setting, { survival: true, reference, weights: column });
}

function invalid(message: string): AlthingError {
	return new AlthingError("job.invalid", message);
}

/** @throws AlthingError `job.invalid` for a bad formula or combination of keys */
export function coxModelOf(spec: CoxSpec, setting: StudySetting): CoxModel {
	const design = coxDesignOf(spec, setting);
	if (design.terms.length === 0)
		throw invalid("A Cox model needs a term besides strata and offsets. For curves alone, use kaplan_meier.");
	if (design.factors.some(({ name }) => name === "site()") || (design.usesSite && spec.baseline === "common"))
		throw invalid(
			"A Cox model cannot use site() in this way. Remove it: with `baseline: per_site`, the default, each organization has its own baseline hazard.",
		);
	if (design.start !== undefined && spec.baseline === "common")
		throw invalid(
			"Surv(start, stop, event) needs each organization's own baseline. Remove `baseline: common`.",
		);
	if (spec.proportionalHazardsTest && (spec.baseline === "common" || spec.ridge))
		throw invalid(
			"`proportionalHazardsTest` needs each organization's own baseline, and no `ridge`. Test in a second analysis without those keys.",
		);
	checkHorizon(design.time!.bounds, spec.horizon);
	return { spec, setting, design, grid: gridOf(spec, design) };
}

function gridOf({ baseline, step, horizon }: CoxSpec, { time, terms, strata }: Design): TimeGrid | undefined {
	if (baseline !== "common") {
		if (step === undefined) return undefined;
		throw invalid("`step` applies only to `baseline: common`. Remove it to use the exact times.");
	}
	if (step === undefined)
		throw invalid(
			"`baseline: common` needs `step`, the width of the intervals that times are rounded up to.",
		);
	const cells = Math.min(MAX_CELLS, MAX_CELL_VALUES / (terms.length + 1)) / Math.max(1, strata.length);
	return timeGridOf(time!.bounds, { step, horizon }, Math.max(1, Math.floor(cells)));
}
