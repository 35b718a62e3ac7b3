/**
 * Decides the unit in which each column of durations is read. It is stored with the dataset's formats. A dataset
 * without that entry keeps the numbers that its files store, and the split and the sketches always hash those.
 */
import { AlthingError } from "../../../crypto/error.ts";
import type { SourceTexts } from "../../../src/data/columns.ts";
import type { DecidedFormats } from "../../../src/data/features/columnFormat.ts";
import { DEFAULT_TIME_UNIT, type TimeUnit, timeUnitIn } from "../../../src/data/features/durations.ts";
import type { FeatureColumn } from "../../../src/data/features/featureColumns.ts";
import { numberIn } from "../../../src/data/features/numberTexts.ts";
import { caseless } from "../../../src/data/features/text.ts";
import { entriesOf, type Mapping } from "../../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";

/** No duration has this many days, so larger bounds were written for another unit. */
export const MAX_DAYS = 1e6;

export interface DurationRequest {
	/** Names the source in messages. */
	readonly source: string;
	readonly columns: SourceTexts["columns"];
	/** The columns that the schema reads, by their index in the source. */
	readonly features: readonly { readonly place: number; readonly as: FeatureColumn }[];
	readonly label: { readonly place: number; readonly as: DatasetSchema["label"] } | undefined;
	readonly mapping: Mapping | undefined;
	/** The units in which the dataset's earlier files are read, the latest first. */
	readonly earlier?: DecidedFormats | undefined;
	/** Set for a file that is registered already. Without a unit in the schema, it was read as it is stored. */
	readonly isRegistered?: boolean | undefined;
}

/**
 * Adds the unit of each column of durations to a source's formats.
 * @throws AlthingError `data.bad_format` if the schema leaves a unit open
 */
export function withDurationUnits(
	formats: DecidedFormats,
	request: DurationRequest,
): { readonly formats: DecidedFormats; readonly warnings: readonly string[] } {
	const { columns, features, label } = request;
	const decided = [...features, ...(label ? [label] : [])].flatMap(({ place, as }) => {
		const { name, storedUnit } = columns[place]!;
		const found = storedUnit && chooseUnit(name, storedUnit, as, request);
		return found ? { name, ...found } : [];
	});

	return {
		formats: withUnits(formats, new Map(decided.map(({ name, unit }) => [name, unit]))),
		warnings: decided.flatMap(({ name, unit, why }) => (why ? `${durationNotice(name, unit)} ${why}` : [])),
	};
}

/** Returns formats in which the named columns are read in these units. */
export function withUnits(formats: DecidedFormats, units: ReadonlyMap<string, TimeUnit>): DecidedFormats {
	const own = (column: string) => formats.find((one) => one.column === column);
	return [
		...formats.filter(({ column }) => !units.has(column)),
		...[...units].map(([column, durationUnit]) => ({ ...own(column), column, durationUnit })),
	];
}

export function durationNotice(column: string, unit: TimeUnit): string {
	return `Column "${column}" holds durations, which are read in ${unit}.`;
}

/** @returns undefined for categories that are texts, such as `3 days`, and `why` unless the schema names the unit */
function chooseUnit(
	name: string,
	storedUnit: TimeUnit,
	as: FeatureColumn | DatasetSchema["label"],
	{ source, mapping = {}, earlier = [], isRegistered, label }: DurationRequest,
): { readonly unit: TimeUnit; readonly why?: string } | undefined {
	const listed = as.kind === "class" ? as.classes : as.kind === "category" ? as.values : undefined;
	if (as.kind !== "number" && !listed?.some((text) => numberIn(text) !== undefined)) return undefined;

	const isOwn = (column: string) => caseless(column) === caseless(name);
	const hasFactor = [...entriesOf(mapping)].some(
		([key, { column = key, factor }]) => isOwn(column) && factor !== undefined,
	);
	const before = earlier.find(({ column, durationUnit }) => isOwn(column) && durationUnit)?.durationUnit;
	if (hasFactor)
		return { unit: before ?? storedUnit, why: "The mapping's factor is applied to that number." };

	const stated = "unit" in as ? as.unit : undefined;
	const unit = timeUnitIn(stated);
	if (unit !== undefined) return { unit };
	if (before !== undefined) return { unit: before, why: "So are those of the dataset's earlier files." };
	if (as.kind !== "number") return { unit: DEFAULT_TIME_UNIT, why: "Its categories must be in that unit." };
	if (as === label?.as && as.bounds[1] <= MAX_DAYS)
		return {
			unit: DEFAULT_TIME_UNIT,
			why: "The label's bounds must be in that unit, at every organization.",
		};
	if (isRegistered) return { unit: storedUnit, why: "The dataset was registered in that unit." };
	throw unitRefusal(source, name, as === label?.as);
}

/** @param isLabel a label is read in days */
export function unitRefusal(source: string, column: string, isLabel = false): AlthingError {
	const [lack, advice] = isLabel
		? ["the label's bounds are too large for days", "Write them in days"]
		: ["the schema gives it no unit of time", "Add one to the column, such as `unit: days` or `unit: hours`"];
	return new AlthingError(
		"data.bad_format",
		`${source}: column "${column}" holds durations, but ${lack}. ${advice}. To keep the schema, write the column as numbers in its unit, or give it a \`factor\` in a mapping, which applies to the stored numbers.`,
		{ column },
	);
}
