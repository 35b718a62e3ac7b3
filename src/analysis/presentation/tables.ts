/** Formats sweep estimates as display tables and as CSV rows. */
import { PARAMETERS } from "../sweeps/setting.ts";
import { DISTANCES, type Estimate, type Measure, QUALITIES, type Score } from "../sweeps/sweep.ts";
import type { Report, Table } from "./report.ts";
import { meanText, NAMES, valueText } from "./wording.ts";

export interface Listing {
	/** The heading of the label column. */
	readonly header: string;
	readonly entries: readonly (readonly [label: string, estimate: Estimate])[];
}

/** A classifier's score is shown beside its AUC or, if it is the AUC, beside its accuracy. */
export function settingsTable({ header, entries }: Listing, score: Score): Table {
	const others = PARAMETERS.filter((parameter) => parameter !== "epsilon");
	const beside: Measure[] = score === "r2" ? [] : [score === "auc" ? "accuracy" : "auc"];
	return {
		title: "Settings",
		headers: [header, NAMES.epsilon, ...[score, ...beside, ...others].map((column) => NAMES[column])],
		rows: entries.map(([label, estimate]) => [
			label,
			epsilonText(estimate),
			meanText(estimate.score),
			...beside.map((measure) => meanText(estimate.measures[measure])),
			...others.map((parameter) => valueText(estimate.setting[parameter])),
		]),
	};
}

/** Builds the tables of measures, omitting empty columns, rows and tables. */
export function measureTables({ header, entries }: Listing): Table[] {
	const tableOf = (title: string, all: readonly Measure[]): Table => {
		const shown = all.filter((measure) => entries.some(([, { measures }]) => measure in measures));
		const rows = entries
			.filter(([, { measures }]) => shown.some((measure) => measure in measures))
			.map(([label, one]) => [
				label,
				epsilonText(one),
				...shown.map((measure) => meanText(one.measures[measure])),
			]);
		return { title, headers: [header, NAMES.epsilon, ...shown.map((measure) => NAMES[measure])], rows };
	};
	const tables = [
		tableOf("Measures", QUALITIES),
		tableOf("Distance to the model without privacy", DISTANCES),
	];
	return tables.filter(({ rows }) => rows.length > 0);
}

export function asDetail(table: Table): Table {
	return { ...table, isDetail: true };
}

export function rowsOf({ header, entries }: Listing): Report["rows"] {
	return entries.map(([label, { setting, score, measures, divergedTrials }]) => ({
		[header]: label,
		...Object.fromEntries(PARAMETERS.map((parameter) => [parameter, setting[parameter]])),
		seeds: score.seeds,
		divergedTrials,
		...Object.assign(
			{},
			...Object.entries(measures).map(([name, { mean, interval }]) => columnsFor(name, mean, interval)),
		),
	}));
}

/** Returns the CSV columns of a value and its interval. */
export function columnsFor(
	name: string,
	value: number,
	[low, high]: readonly number[] = [],
): Report["rows"][number] {
	return { [name]: value, [`${name}Low`]: low, [`${name}High`]: high };
}

function epsilonText({ setting: { epsilon } }: Estimate): string {
	return epsilon === undefined ? "no privacy" : valueText(epsilon);
}
