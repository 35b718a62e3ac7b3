/** A participant's records, in the form that the fit needs. */
import type { CodedRecords } from "#src/data/dataset.ts";
import { decodeTime, isEvent } from "#src/data/survivalLabel.ts";
import type { FitSetting, SiteRecords } from "../fit/contract.ts";

/** @param records with their sides and lots, as `collectWithSides` loads them */
export function buildSiteRecords({ task }: FitSetting, records: CodedRecords): SiteRecords {
	const { rows, features, labels, heldOut, lots, personStarts } = records;
	if (heldOut === undefined || lots === undefined) throw new TypeError("The records lack their split.");

	const common = { rows, features, isTest: heldOut, lots, personStarts };
	if (task !== "survival") return { ...common, labels };
	return { ...common, labels: labels.map(decodeTime), events: labels.map((label) => Number(isEvent(label))) };
}
