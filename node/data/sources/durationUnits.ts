/**
 * Decides the unit in which each column of durations is read. It is stored with the dataset's formats. A dataset
 * without that entry keeps the numbers that its files store, and the split and the sketches always hash those.
 */
import { AlthingError } from "#crypto/error.ts";
import type { SourceTexts } from "#src/data/columns.ts";
import type { DecidedFormats } from "#src/data/features/columnFormat.ts";
import { DEFAULT_TIME_UNIT, type TimeUnit, timeUnitIn } from "#src/data/features/durations.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { numberIn } from "#src/data/features/numberTexts.ts";
import { caseless } from "#src/data/features/text.ts";
import { entriesOf, fileNamer, type Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { StreamedLocation } from "./location.ts";

/** No duration has this many days, so larger bounds were written for another unit. */
export const MAX_DAYS = 1e6;

/** Arrow's units, the most common first, and Parquet's own type. */
const STORED_FORMS = ["nanoseconds", "microseconds", "seconds", "milliseconds", "interval"] as const;
const AS_STORED =
	"An earlier release registered the dataset with the raw numbers stored in its files, whose unit may differ between organizations. To convert them, give the column a `unit` and bounds in that unit, register the dataset again, and train its models again.";

type Declared = FeatureColumn | DatasetSchema["label"];

/** How a registered dataset reads a column of durations. */
export interface DurationReading {
	/** As in the schema. */
	readonly name: string;
	readonly unit: TimeUnit;
	/** Whether a mapping's factor is applied to that number. */
	readonly hasFactor: boolean;
	/** Set if the unit is that of the files and not the schema's, because an earlier release registered them. */
	readonly isAsStored: boolean;
}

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
	/** The readings of the dataset that the file joins, or that a model was trained on. They overrule the schema. */
	readonly kept?: readonly DurationReading[] | undefined;
	/** What the operator is told if a column is converted, although the numbers before it may not have been. */
	readonly doubt?: string | undefined;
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

/** Returns a warning for each column that a dataset does not read in its schema's unit. */
export function asStoredWarnings(readings: readonly DurationReading[]): string[] {
	return readings
		.filter(({ isAsStored }) => isAsStored)
		.map(({ name, unit }) => `${durationNotice(name, unit)} ${AS_STORED}`);
}

export function mayHoldDurations(location: StreamedLocation): boolean {
	return (location.kind === "folder" ? location.files[0]! : location).kind === "parquet";
}

/**
 * Returns a location with its durations hashed in each form in which a copy may store them, by the name of that form.
 * Their own is among them, because the files of a folder may differ.
 * @param columns the source's names of its columns of durations
 */
export function inOtherUnits(
	location: StreamedLocation,
	columns: readonly string[],
): Map<string, StreamedLocation> {
	const { formats = [] } = location;
	const read = formats.flatMap(({ durationUnit }) => durationUnit ?? []);
	const forms = columns.length === 0 ? [] : [...STORED_FORMS, ...read];
	const others = formats.filter(({ column }) => !columns.includes(column));
	return new Map(
		forms.map((sketchedAs) => {
			const own = columns.map((column) => ({
				...formats.find((one) => one.column === column),
				column,
				sketchedAs,
			}));
			return [sketchedAs, { ...location, formats: [...others, ...own] }];
		}),
	);
}

/** False for categories that are texts, such as `3 days`. */
export function isReadAsNumber(as: Declared): boolean {
	const listed = as.kind === "class" ? as.classes : as.kind === "category" ? as.values : [];
	return as.kind === "number" || listed.some((text) => numberIn(text) !== undefined);
}

/** @param name the file's own name of a column */
export function hasFactorIn(mapping: Mapping | undefined, name: string): boolean {
	return [...entriesOf(mapping ?? {})].some(
		([key, { column = key, factor }]) => caseless(column) === caseless(name) && factor !== undefined,
	);
}

/** Returns the unit that a schema asks for, or undefined if it leaves that open. */
export function wantedUnit(as: Declared, isLabel: boolean): TimeUnit | undefined {
	if (as.kind !== "number") return DEFAULT_TIME_UNIT;
	if (isLabel) return as.bounds[1] <= MAX_DAYS ? DEFAULT_TIME_UNIT : undefined;
	return timeUnitIn("unit" in as ? as.unit : undefined);
}

/** @returns undefined for categories that are texts, and `why` unless the schema settles the unit */
function chooseUnit(
	name: string,
	storedUnit: TimeUnit,
	as: Declared,
	{ source, mapping, earlier = [], kept = [], doubt, isRegistered, label }: DurationRequest,
): { readonly unit: TimeUnit; readonly why?: string } | undefined {
	if (!isReadAsNumber(as)) return undefined;

	const isOwn = (column: string) => caseless(column) === caseless(name);
	const readings = kept.filter((one) => isOwn(fileNamer(mapping)(one.name)));
	const before = earlier.find(({ column, durationUnit }) => isOwn(column) && durationUnit)?.durationUnit;
	if (hasFactorIn(mapping, name)) {
		const unit = before ?? readings.find(({ hasFactor }) => hasFactor)?.unit ?? storedUnit;
		return { unit, why: "The mapping's factor is applied to that number." };
	}

	const asStored = readings.find(({ isAsStored }) => isAsStored);
	if (asStored !== undefined) return { unit: asStored.unit, why: AS_STORED };

	const isLabel = as === label?.as;
	const unit = wantedUnit(as, isLabel);
	if (unit === undefined) {
		if (before !== undefined)
			return { unit: before, why: "The dataset's earlier files are read in the same unit." };
		if (isRegistered) return { unit: storedUnit, why: "The dataset was registered in that unit." };
		throw unitRefusal(source, name, isLabel);
	}
	if (doubt !== undefined && readings.length === 0 && before !== unit) return { unit, why: doubt };
	if (as.kind !== "number") return { unit, why: "Its categories must be in that unit." };
	return isLabel
		? { unit, why: "The label's bounds must be in that unit, at every organization." }
		: { unit };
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
