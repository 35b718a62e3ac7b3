/** The tidy rows of rates. */
import type { KindReport, TidyRow } from "../contract/presentation.ts";
import { eventRows, fieldRows } from "../presentation/commonRows.ts";
import type { EventRates } from "./eventRates.ts";

export const eventRatesReport: KindReport<EventRates> = {
	rows(result) {
		const ofGroups = result.groups.flatMap((one): TidyRow[] => {
			const place = { term: result.by, group: one.group };
			return [
				...fieldRows(one, ["records", "events", "personTime"], place),
				{ quantity: "rate", ...place, ...one.rate },
				...(one.ratio ? [{ quantity: "rateRatio", ...place, ...one.ratio, pValue: one.pValue ?? null }] : []),
			];
		});
		return [
			...eventRows(result.eventLevel),
			...fieldRows(result, ["per", "personTime"]),
			{ quantity: "rate", ...result.rate },
			...(result.by === undefined ? [] : ofGroups),
		];
	},
};
