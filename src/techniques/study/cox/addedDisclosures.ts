/** What the keys `times`, `competing`, `splitAt` and the transform `km` add to a Cox model's disclosure statement and to its local trial. */
import type { Quantity, Summed } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { nameLevel } from "../contract/trialNames.ts";
import { summedModel } from "../summedSets.ts";
import { type CompetingEvents, findCompetingEvents } from "../survival/competingEvents.ts";
import { coxDesignOf } from "../survival/coxModel.ts";
import type { CoxSpec } from "../survival/survivalKeys.ts";
import { isBeyond } from "../survival/timeGrid.ts";

export function describeAddedSums(
	{ times, competing, baseline, splitAt, proportionalHazardsTest, revealTimes }: CoxSpec,
	{ smallestCell }: StudySetting,
): string[] {
	const ofTimes = [
		"for each time in `times`, overall and by stratum, the number of events up to that time and the number still followed then; and for the baseline hazard's interval that contains the time, the number at risk at its start and the mean number at risk (these counts can be 1)",
		`for each stratum and each of those times, the risk-weighted mean of every term over the baseline hazard's intervals up to that time, provided that ${smallestCell} records or persons are still followed and as many had an event since the previous time (the answer includes these means, and comparing them can single out a record with a rare level and reveal its values)`,
	];
	const whenSingle =
		baseline === "common"
			? "they are separate for each interval and stratum, so they can be a single record's values if its competing event is the only one there"
			: "these can be a single record's values if few competing events occur before an event in the same organization and stratum";
	const ofCompeting = [
		"the number of records or persons with a competing event, even a small one that stops the fit",
		`by comparison with a Cox model of the same terms, weighted sums of the terms over the records with a competing event; ${whenSingle}`,
	];
	const ofPooledCensoring = [
		"for each stratum, the number of records, and the numbers of competing events and of censored records at each event's time and between consecutive ones (these counts can be 1, so anyone who knows a person's time may learn how their follow-up ended)",
	];
	const ofPeriods = [
		"for each period of `splitAt`, the number of records or persons with an event, even a small one that stops the fit",
		"for the terms whose effects change between periods, the counts, means, variances and sums among those who reach each period, and by subtraction among those whose follow-up ends in it (where a single record may be the only one with some level)",
	];
	const ofCurve = [
		revealTimes
			? "for the transform km, the time of every single event and the number at risk then (anyone who knows a person's time may learn that it ended in an event)"
			: `for the transform km, the numbers of records and persons whose follow-up starts or ends in ranges of time, which are halved only while they hold at least ${smallestCell}, and the numbers of events in intervals with at least ${smallestCell} of them (all these counts can be 1)`,
		"the sums that test proportional hazards, weighted by the Kaplan-Meier estimate in place of the time",
	];
	return [
		...(times ? ofTimes : []),
		...(competing ? ofCompeting : []),
		...(competing && baseline === "common" ? ofPooledCensoring : []),
		...(splitAt ? ofPeriods : []),
		...(proportionalHazardsTest === "km" ? ofCurve : []),
	];
}

/** @param sets those of the model without these keys, with the complete records first */
export function addSets(sets: readonly Summed[], spec: CoxSpec, setting: StudySetting): Summed[] {
	const { times = [], splitAt = [], competing, horizon } = spec;
	const listing =
		spec.proportionalHazardsTest === "km" && !spec.revealTimes ? sets.map(withListedTimes) : sets;
	const [whole, ...others] = listing as [Summed, ...Summed[]];
	// A sum up to a time differs from one up to a nearby time as two horizons do.
	const upTo = [...times, ...splitAt]
		.filter((time) => time !== horizon)
		.map((time) => summedModel(coxDesignOf(spec, setting), { ...spec, horizon: time }));
	return [
		competing ? addCauses(whole, findCompetingEvents(spec.formula, competing, setting)) : whole,
		...others,
		...upTo,
		...splitAt.map((time) => keepFollowed(whole, time)),
	];
}

/** The first quantity is the time. */
function withListedTimes(set: Summed): Summed {
	return {
		...set,
		quantities: set.quantities.with(0, { ...set.quantities[0]!, listed: { step: undefined } }),
	};
}

function addCauses(set: Summed, { name: cause, columns, column, levels, values }: CompetingEvents): Summed {
	const name = nameLevel(cause, levels.join(" or "));
	// The guard counts the levels together, so only a single one is as safe as a registered column's level.
	const quantity = { name, column: levels.length === 1 ? column?.name : undefined, groups: [1], values };
	return {
		...set,
		quantities: [...set.quantities, quantity],
		inputs: [...(set.inputs ?? []), { name, columns, values }],
	};
}

/** Returns the rows that reach the period after a time. The first quantity is the time. */
function keepFollowed(set: Summed, end: number): Summed {
	const [time, ...others] = set.quantities as [Quantity, ...Quantity[]];
	const values: Quantity["values"] = (table) =>
		time.values(table).map((own) => (isBeyond(own, end) ? own : Number.NaN));
	return { ...set, quantities: [{ ...time, values }, ...others] };
}
