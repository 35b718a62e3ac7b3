/** The table and the methods sentence of rates. */
import { findHiddenCounts, listGroupCounts } from "../cells/shownCounts.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { KindPresentation, SmallCells } from "../contract/presentation.ts";
import { labelOf, levelLabel } from "../presentation/context.ts";
import { createEstimateFormat, decimalsOf, fixed, NO_VALUE, pText } from "../presentation/numbers.ts";
import { cellText, HIDDEN, hiddenNotes } from "../presentation/smallCells.ts";
import type { EventRates, RateGroup } from "./eventRates.ts";
import { NO_ESTIMATE } from "./poisson.ts";

type ShownGroup = Omit<RateGroup, "records" | "personTime"> & Record<"records" | "personTime", number | null>;

/** Returns all groups together as one. Its events are hidden with its rate. */
function joinGroups({ records, events, personTime, rate }: EventRates): ShownGroup {
	return {
		group: "all",
		records: personTime === null ? null : records,
		events: rate.estimate === null ? null : events,
		personTime,
		rate,
	};
}

const HIDDEN_RATES =
	"For rounded rate ratios, fit a `glm` with `family: poisson` and the logarithm of the person-time as its `offset`.";

export const eventRatesCells: SmallCells<EventRates> = {
	listCounts: (result) => ({ ...listGroupCounts(result), personTime: result.personTime }),
	hideFields(result, rules) {
		const { hidesRecords, hidesTotal, hidesEvents } = findHiddenCounts(result, rules);
		const groups = result.groups.map((one) => ({
			...one,
			...(hidesRecords && { records: null, personTime: null }),
			...(hidesEvents && { events: null, rate: NO_ESTIMATE }),
			...(hidesEvents && one.ratio && { ratio: NO_ESTIMATE, pValue: null }),
		}));
		return { groups, ...(hidesRecords && { personTime: null }), ...(hidesTotal && { rate: NO_ESTIMATE }) };
	},
};

export const eventRatesPresentation: KindPresentation<AnalysisSpec, EventRates> = {
	title: () => "Event rates",
	plainName: () => "rates of events",
	section(result, context) {
		const { by, per, groups } = result;
		const all = joinGroups(result);
		const writeRate = createEstimateFormat(
			[all, ...groups].map(({ rate }) => rate),
			false,
		);
		const writeRatio = createEstimateFormat(
			groups.flatMap(({ ratio }) => ratio ?? []),
			true,
		);
		const decimals = decimalsOf(
			Math.min(...result.groups.map(({ personTime }) => personTime || Infinity)),
			3,
		);

		const writeCounts = ({ records, events, personTime, rate }: ShownGroup) => [
			cellText(records),
			cellText(events),
			personTime === null ? HIDDEN : fixed(personTime, decimals),
			events === null ? HIDDEN : writeRate(rate),
		];
		const writeComparison = ({ events, ratio, pValue }: ShownGroup) => {
			if (ratio === undefined) return ["reference", ""];
			if (events === null || groups[0]!.events === null) return [HIDDEN, HIDDEN];
			return [ratio.lower === null ? NO_VALUE : writeRatio(ratio), pText(pValue)];
		};

		const rate =
			per === 1
				? "Rate (95% CI)"
				: `Rate per ${per.toLocaleString("en-US", { maximumFractionDigits: 6 })} (95% CI)`;
		const columns = [
			by === undefined ? "Group" : labelOf(by, context),
			"Records",
			"Events",
			"Person-time",
			rate,
		];
		const rows = [["All", ...writeCounts(all)]];
		if (by !== undefined) {
			columns.push("Rate ratio (95% CI)", "p");
			rows[0]!.push("", "");
			for (const one of groups)
				rows.push([levelLabel(by, one.group, context), ...writeCounts(one), ...writeComparison(one)]);
		}
		const { personTime } = context.spec as { readonly personTime?: string };
		return {
			summary: [`Events and groups: ${result.formula}. The person-time is ${personTime}.`],
			tables: [{ title: "Rates", columns, rows }],
			notes: [
				"The intervals assume that events are independent. If they cluster within records, a quasi-Poisson or negative binomial model gives wider ones.",
				...hiddenNotes(rows, context),
				...(result.personTime === null ? [HIDDEN_RATES] : []),
			],
		};
	},
	method: ({ by }, context) =>
		`estimated rates of events with exact Poisson intervals${by === undefined ? "" : `, and compared the groups of ${labelOf(by, context)} by rate ratios with exact conditional intervals and tests`}`,
	statesEvents: true,
};
