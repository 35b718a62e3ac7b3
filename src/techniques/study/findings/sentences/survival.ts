/** The sentences about survival curves and Cox models. They are in no certified state, so you can reword them. */
import type { SharedSentences } from "../facts.ts";
import { quoteAll } from "./quoting.ts";

const describeFew = (smallestCell: number, unit: string) =>
	`fewer than ${smallestCell} ${unit} with a time and an event status`;

export const SURVIVAL_SENTENCES = {
	"study.disclosive/few_events": ({ smallestCell }) =>
		`Fewer than ${smallestCell} records or persons have an event, so the sums could reveal them. Widen the cohort, or use a later horizon.`,
	"study.disclosive/grid_interval": ({ ends, time, smallestCell }) =>
		`The ${ends} of the interval that ends at ${time} belong to fewer than ${smallestCell} records or persons, so a common baseline hazard would reveal their covariate values. Remove \`step\` to let the study choose intervals that are long enough.`,
	"study.disclosive/chosen_interval": ({ smallestCell }) =>
		`The events of some interval belong to fewer than ${smallestCell} persons, so a common baseline hazard would reveal their covariate values. Set an earlier horizon, or use \`baseline: per_site\`.`,
	"study.disclosive/few_at_risk": ({ stratum, smallestCell }) =>
		`Fewer than ${smallestCell} records or persons are at risk at the event times${stratum === undefined ? "" : ` of the stratum ${stratum}`}, so a common baseline hazard would reveal their covariate values. Merge strata, or leave these records out with \`where\`.`,
	"study.disclosive/curve_sites": ({ smallestCell, unit }) =>
		`With \`by: site()\`, results for each organization's own records are revealed separately, and an organization has ${describeFew(smallestCell, unit)}. The closest permitted analysis pools the organizations: remove \`by\`, or set it to a column.`,
	"study.disclosive/curve_cohort": ({ by, smallestCell, unit }) =>
		`${by === undefined ? "The cohort" : `Every group of "${by}"`} has ${describeFew(smallestCell, unit)}. Widen the cohort.`,
	"study.disclosive/curve_groups": ({ by, groups, smallestCell, unit }) =>
		`These groups of "${by}" have ${describeFew(smallestCell, unit)}: ${groups.join(", ")}. Merge them with others in a derived column, or leave them out with data.where.`,
	"study.disclosive/curve_weights": ({ group, smallestCell }) =>
		`The weights put nearly all of the mass of the group "${group}" on a few records or persons: its effective size is below ${smallestCell}. Cap the weights, or for a propensity model use \`estimand: overlap\`.`,
	"study.underflow/weights": () =>
		"The weights are too small relative to their bounds. Rescale them, or narrow the bounds.",
	"study.underflow/times": () =>
		"The event times are so small relative to the time column's upper bound that they cannot be distinguished. Set a horizon, or narrow the bounds.",
	"study.overflow/hazards": () =>
		"The records' hazards differ too much in magnitude to be summed accurately. Look for extreme values in the terms and the offset, or use `baseline: per_site`.",
	"study.separation/cox": ({ terms }) =>
		`There is no finite estimate for ${quoteAll(terms)}: the partial likelihood keeps rising, as when a level has no events. Merge levels, remove the term, or set a larger \`ridge\`.`,
	"study.collinear/cox": ({ terms, within, allowsCommonBaseline }) => {
		const where = `among the records at risk${within.length > 0 ? ` within each ${within.join(" and ")}` : ""}`;
		if (terms.length > 1)
			return `The terms ${quoteAll(terms)} are collinear ${where}. Remove one of them from the formula, or set \`ridge\`.`;
		return `The term ${quoteAll(terms)} is constant ${where}, so the baseline hazard absorbs it. Remove it${allowsCommonBaseline ? ", or use `baseline: common` to compare organizations" : ""}.`;
	},
	"study.too_many_times/events": ({ limit }) =>
		`The streamed dataset has events at more than ${limit} distinct times, the limit for a Cox model with these terms and strata. Round the time in a derived column, or use \`baseline: common\`.`,
	"study.too_many_times/strata": ({ limit }) =>
		`The streamed dataset has more than ${limit} strata, or pairs of a stratum and an event time, the limit for a Cox model with these terms. Round the time in a derived column, or use fewer terms or strata.`,
	"study.coarse_baseline": ({ intervals, strata }) => {
		const count = `${intervals === 1 ? "1 interval" : `${intervals} intervals`}${strata > 1 ? ` in ${strata} strata` : ""}`;
		return `There are only enough events to divide the follow-up into ${count}, so the estimate of a strong effect can differ from the standard Cox estimate by a large fraction of a standard error. ${strata > 1 ? "Use fewer strata, or compare" : "Compare"} with \`baseline: per_site\`, which is exact.`;
	},
	"study.model_errors/cox": () =>
		"Model-based errors and tests treat every record, and every unit of weight, as an independent observation. That does not hold here. Use `errors: robust`.",
	"study.untested_hazards/time_zero": () =>
		"Proportional hazards were not tested, because an event occurs at time 0, whose logarithm is undefined. Use `proportionalHazardsTest: true` to test against untransformed time.",
	"study.untested_hazards/one_time": () =>
		"Proportional hazards were not tested, because all events occur at the same time.",
	"study.repeated_persons/curves": () =>
		"Some persons have several records, which the bands and the tests treat as independent. Select one record per person with `onePerPerson`, or use a Cox model, which clusters its errors by person.",
} satisfies Partial<SharedSentences>;
