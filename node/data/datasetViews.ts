/** RPC views of datasets, filtered by what the caller's role may see. */

import type { StatedFormats } from "../../src/data/features/columnFormat.ts";
import { columnsOf, isLenient } from "../../src/data/features/featureColumns.ts";
import { keyColumnsOf } from "../../src/data/features/keyColumns.ts";
import { caseless } from "../../src/data/features/text.ts";
import { entriesOf, ignoredBy, type Mapping } from "../../src/data/mapping/keys.ts";
import { columnOrderWarning } from "../../src/data/schema.ts";
import type { DataSummary } from "../../src/data/survey/recordSurvey.ts";
import { jobName } from "../../src/jobs/keys/commonKeys.ts";
import { publicSizeOf } from "../../src/jobs/keys/recordCap.ts";
import type { BudgetLedger } from "../../src/privacy/budget/ledger.ts";
import type { JsonObject } from "../api/common.ts";
import type { Dataset, DatasetDetail } from "../api/data/datasets.ts";
import type { DeliveryView } from "../api/data/deliveries.ts";
import { deliveryBalance } from "../budget/accountView.ts";
import { unclaimedAccountOf } from "../budget/budgets.ts";
import { exactSizes, publicSizes } from "./publicSize.ts";
import { locationOf, mappingOf, type RegisteredDataset, trainerOf } from "./registered.ts";
import { reportOf } from "./report.ts";
import { asStoredWarnings, type DurationReading } from "./sources/durationUnits.ts";
import { fileFormatsOf } from "./sources/fileFormats.ts";
import type { StreamedLocation } from "./sources/location.ts";

/** Returns the summary view. The RPC layer uses `capacity` to derive the public sizes. */
export function viewOf(dataset: RegisteredDataset): Dataset & { readonly capacity?: number } {
	const { label, features, person } = dataset.description;
	const units = exactSizes(dataset);
	const capacity = dataset.deliveries ? publicSizeOf(publicSizes(dataset)) : dataset.capacity;
	const location = locationOf(dataset);
	const sheet = location?.kind === "csv" ? location.format?.sheet?.name : undefined;
	return {
		name: dataset.name,
		path: dataset.path,
		...(sheet === undefined ? {} : { sheet }),
		description: dataset.source,
		rows: dataset.trainingRows + dataset.heldOutRows,
		heldOutRows: dataset.heldOutRows,
		...(person && { persons: units.trainingRows + units.heldOutRows, heldOutPersons: units.heldOutRows }),
		...(person && { rowsUnit: trainerOf(dataset) === undefined ? "record" : "person" }),
		features: columnsOf(features).length,
		...(capacity === undefined ? {} : { capacity }),
		...(dataset.statedRecords === undefined ? {} : { statedRecords: dataset.statedRecords }),
		...(dataset.streamed === undefined ? {} : { streamed: true }),
		...(dataset.safeHarbor === undefined ? {} : { safeHarbor: true }),
		...(label.kind === "class" ? { classes: label.classes.length } : {}),
		addedAt: dataset.addedAt,
	};
}

/** @param about.summary exact counts, for the operator only */
export function detailOf(
	dataset: RegisteredDataset,
	about: {
		readonly summary?: DataSummary | undefined;
		readonly jobs: readonly string[];
		readonly deliveries?: DeliveryView[] | undefined;
		/**
		 * Hides why an account is shared, because a single record can distinguish an exact copy from an overlap.
		 */
		readonly hidesOverlaps?: boolean;
		/** Whether the view is for the operator. The detected formats depend on the records. */
		readonly isForOperator?: boolean;
		readonly reading?: boolean;
	},
): DatasetDetail {
	const { summary, jobs, hidesOverlaps = false, reading = false } = about;
	const readingOf = (location: StreamedLocation | undefined) => {
		if (location === undefined || !about.isForOperator) return {};
		const { formats, mapping } = location;
		const fileFormats = fileFormatsOf(location);
		return {
			...(formats?.length && { formats }),
			...(fileFormats.length > 0 && { fileFormats }),
			...(mapping && { mapping: mapping as JsonObject }),
		};
	};
	const deliveries = about.deliveries?.map((view, i) => ({
		...view,
		...readingOf(dataset.deliveries![i]!.location),
	}));
	const isMapped = [mappingOf(dataset), dataset.deliveries?.at(-1)?.location.mapping].some(changesColumns);
	const stated = about.isForOperator ? dataset.stated : statedForOthers(dataset);
	// Files with a built-in schema have a known column order.
	const byPlace = dataset.source === "inline" ? columnOrderWarning(dataset.description) : undefined;
	const report = summary && reportOf(summary);
	const warnings = [
		...(byPlace === undefined ? [] : [byPlace]),
		...nameWarning(dataset),
		...(hidesOverlaps ? accountWarning(dataset) : [...budgetWarning(dataset), ...uncomparedWarning(dataset)]),
		...(report?.warnings ?? []),
	];
	return {
		...viewOf(dataset),
		columns: listColumns(dataset),
		records: dataset.description as unknown as JsonObject,
		jobs: [...jobs],
		...(deliveries && { deliveries }),
		...(isMapped && { mapped: true }),
		...readingOf(locationOf(dataset)),
		...(stated === undefined ? {} : { stated }),
		...(warnings.length === 0 ? {} : { warnings }),
		...(report && { summary: report.summary }),
		...(reading ? { reading } : {}),
	};
}

export function listColumns(
	dataset: Pick<RegisteredDataset, "description" | "columns" | "columnDescriptions">,
): DatasetDetail["columns"] {
	const { label, key, person } = dataset.description;
	const texts = new Map(dataset.columnDescriptions?.map(({ column, text }) => [column, text]));
	const described = (name: string) => ({ name, ...(texts.has(name) && { description: texts.get(name) }) });
	return [
		...dataset.columns.map((name) => ({ ...described(name), kind: "feature" })),
		...(label.kind === "none" ? [] : [{ ...described(label.column), kind: `label (${label.kind})` }]),
		...keyColumnsOf({ key }).map((name) => ({ name, kind: "key" })),
		...(person === undefined ? [] : [{ name: person, kind: "person" }]),
	];
}

/** Adds the units in which a dataset reads durations, and warns of those that are not its schema's. */
export function withDurations(detail: DatasetDetail, durations: readonly DurationReading[]): DatasetDetail {
	if (durations.length === 0) return detail;
	const warnings = [...(detail.warnings ?? []), ...asStoredWarnings(durations)];
	return { ...detail, durations: [...durations], ...(warnings.length > 0 && { warnings }) };
}

/** Undefined for a dataset that never grew. */
export function deliveryViews(
	{ name, deliveries }: RegisteredDataset,
	ledger: BudgetLedger,
): DeliveryView[] | undefined {
	return deliveries?.map(({ first, last, addedAt, publicSizes: sizes, accounts, isDisjoint }) => ({
		first,
		last,
		addedAt,
		capacity: publicSizeOf(sizes),
		accounts: [...accounts],
		disjoint: isDisjoint,
		...deliveryBalance(ledger, name, accounts),
		delta: ledger.account(name)?.limits.delta,
	}));
}

/**
 * Returns the declared formats that other roles may see. `althing train` declares formats inferred from few
 * records, which would reveal those records. It does so only for the label and for columns with `unreadable:
 * missing`, so their decimal marks and date formats are omitted. A mapped file's own column names are omitted too.
 */
function statedForOthers(dataset: RegisteredDataset): StatedFormats | undefined {
	const { stated = {}, description } = dataset;
	const strict = columnsOf(description.features).filter((column) => !isLenient(column));
	const shown = new Set(strict.map(({ name }) => caseless(name)));
	const { formats = {}, encoding: _, layout: _layout, ...common } = stated;
	const mapping = mappingOf(dataset) ?? {};
	const hidden = new Set(ignoredBy(mapping).map(caseless));
	const columns = Object.entries(changesColumns(mapping) ? {} : formats).flatMap(([name, format]) => {
		if (hidden.has(caseless(name))) return [];
		if (shown.has(caseless(name))) return Object.keys(format).length === 0 ? [] : [[name, format] as const];
		const { missingValues } = format;
		return missingValues === undefined ? [] : [[name, { missingValues }] as const];
	});
	const kept = { ...common, ...(columns.length === 0 ? {} : { formats: Object.fromEntries(columns) }) };
	return Object.keys(kept).length === 0 ? undefined : kept;
}

/** Whether a mapping does more than leave columns out, which `althing train` does without being asked. */
function changesColumns(mapping: Mapping | undefined): boolean {
	return entriesOf(mapping ?? {}).size > 0;
}

function accountWarning({ account }: RegisteredDataset): string[] {
	return account === undefined ? [] : [`It is charged to budget ${account}, which other datasets may share.`];
}

function uncomparedWarning(dataset: RegisteredDataset): string[] {
	if (dataset.uncompared === undefined) return [];
	const others = dataset.uncompared.join(", ");
	const why =
		trainerOf(dataset) === undefined
			? `This dataset could not be compared conclusively with ${others}, and may be an extended version of that data. Either it has the same source, it contains all of the earlier rows, it contains many of them under different ids, or the earlier records can no longer be read`
			: `The node cannot recognize a trainer's records after their preprocessing has changed, so this dataset may contain the records of ${others}`;
	return [
		`${why}. The dataset was given a new privacy budget. If it contains the same records, remove it and add it under a new name with \`--budget-of DATASET --reason TEXT\`.`,
	];
}

function budgetWarning(dataset: RegisteredDataset): string[] {
	const { name, account, overlaps, isAlike, budgetChosen, description } = dataset;
	if (account === unclaimedAccountOf(name))
		return [
			`Its budget ${account} includes the cost of the jobs that read the dataset between this node's backup and its restore.`,
		];
	if (budgetChosen)
		return [
			`Because of --budget-of, jobs on this dataset are charged to privacy budget ${account ?? name}. A budget is named after the first dataset that used it. If the same records are also in a dataset with another budget, the two budgets do not count each other's spending.`,
		];
	const shared = description.person === undefined ? "records" : "persons";
	const why = isAlike
		? `Dataset ${name} may have ${shared} of dataset ${overlaps}, but not all of them could be compared. So`
		: `Its ${shared} overlap those of dataset ${overlaps}, and`;
	if (overlaps !== undefined)
		return [
			`${why} it shares its budget (${account}): a charge to either counts against both. If they are different ${shared}, remove it, and run \`althing data add ${name} FILE --schema SCHEMA --budget-of ${name} --reason TEXT\`.`,
		];
	return account === undefined
		? []
		: [
				`Dataset ${name} has the same records as dataset ${account} and shares its budget: a charge to either counts against both.`,
			];
}

/** Such a name serves local queries, so it is not refused. */
function nameWarning({ name }: RegisteredDataset): string[] {
	if (jobName.safeParse(name).success) return [];
	return [
		`Jobs cannot use a dataset whose name contains a dot or an underscore. To use it in jobs, add it as ${name.replace(/[._]/g, "-")} instead.`,
	];
}
