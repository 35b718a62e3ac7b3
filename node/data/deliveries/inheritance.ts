/** Decides which mapping and formats a delivery takes over from the dataset and its other deliveries. */
import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import type { ColumnFormat, DecidedFormats, StatedFormats } from "#src/data/features/columnFormat.ts";
import { caseless } from "#src/data/features/text.ts";
import { formatsIn, overriding } from "#src/data/formats/statedFormats.ts";
import { withFileNames } from "#src/data/mapping/fileFormats.ts";
import { fileSchema, renamer } from "#src/data/mapping/fileSchema.ts";
import type { Mapping } from "#src/data/mapping/keys.ts";
import { shortList } from "#src/data/shortList.ts";
import type { Extension } from "../../api/data/deliveries.ts";
import { deliveriesText } from "../../api/data/deliveriesText.ts";
import { mappingFrom } from "../declarations.ts";
import type { Delivery } from "../delivery.ts";
import { mappingOf, type RegisteredDataset } from "../registered.ts";
import { mayHoldDurations } from "../sources/durationUnits.ts";
import { type EarlierReading, inheritedFormatAt } from "../sources/earlierReading.ts";
import { dialectOf } from "../sources/location.ts";

export interface Predecessors {
	readonly dataset: RegisteredDataset;
	/** The deliveries that stay. */
	readonly kept: readonly Delivery[];
	readonly replaced: readonly Delivery[];
	/** Whether the new files are those of the replaced deliveries, or must hold the same records. */
	readonly isReread: boolean;
}

/**
 * Returns a delivery's mapping and formats, and what it is compared with. All name the columns as its files do.
 * `own` is the part of `stated` that it stores, and `inherited` says where its mapping comes from.
 * `requireOneFormat` checks the formats that its survey finds, and throws `data.cannot_extend`.
 * @throws AlthingError `data.bad_mapping`
 */
export function readingOf(extension: Extension, { dataset, kept, replaced, isReread }: Predecessors) {
	const { description } = dataset;
	const latest = replaced.at(-1) ?? kept.at(-1)!;
	const { mapping: given } = extension;
	const isLatest = ({ location }: Delivery) => isDeepStrictEqual(location.mapping, latest.location.mapping);
	if (given === undefined && !replaced.every(isLatest))
		throw new AlthingError(
			"data.bad_mapping",
			`The deliveries to be replaced have different mappings, which \`althing data show ${dataset.name}\` lists. Nothing was replaced. Write all records with the same names, units and codes, and pass --mapping or --no-mapping.`,
			{ name: dataset.name },
		);

	const isCleared = given !== undefined && Object.keys(given).length === 0;
	const mapping = isCleared ? undefined : (mappingFrom(given, description) ?? latest.location.mapping);
	const isChanged = !isDeepStrictEqual(mapping, mappingOf(dataset));
	const inherited =
		given === undefined && (mapping !== undefined || isChanged)
			? `The files are read in the same way as ${deliveriesText(latest)}, ${mapping ? "with its" : "without a"} mapping. To change that, pass --mapping or --no-mapping.`
			: undefined;
	const notes = inherited && isChanged ? [inherited] : [];

	const renamedFrom = (earlier: Mapping | undefined) => renamer(description, earlier, mapping);
	const statedFor = ({ stated, location }: Delivery) => renamed(stated, renamedFrom(location.mapping));
	const own = restated(replaced.map(statedFor), withFileNames(extension, mapping), isReread);
	const before = kept.filter(({ first }) => first <= latest.first);
	const stated = [
		renamed(dataset.stated, renamedFrom(mappingOf(dataset))),
		...before.map(statedFor).map(codesIn),
		formatsIn(fileSchema(description, mapping)),
		own,
	].reduce(overriding);
	const codes = [...before, ...(replaced.length > 1 ? replaced : [])]
		.flatMap(({ stated: one = {} }) => [one, ...Object.values(one.formats ?? {})])
		.flatMap(({ missingValues = [] }) => missingValues);
	if (codes.length > 0)
		notes.push(`Missing-value codes carry over from earlier deliveries: ${shortList([...new Set(codes)])}.`);

	const decidedFor = ({ location }: Delivery) => {
		const nameOf = renamedFrom(location.mapping);
		return (location.formats ?? []).flatMap((one) =>
			(one.decimal ?? one.dateFormat ?? one.durationUnit)
				? { ...one, column: nameOf(one.column), dialect: dialectOf(location) }
				: [],
		);
	};
	// A corrected file is compared with the one that it replaces first.
	const formats = [replaced, kept].flatMap((some) =>
		inheritedIfAgreed(some.toReversed().flatMap(decidedFor)),
	);
	return {
		mapping,
		inherited,
		notes,
		own,
		stated,
		requireOneFormat: (found: DecidedFormats) =>
			requireOneFormat(dataset.name, replaced.flatMap(decidedFor), found, own),
		earlier: {
			location: (kept.at(-1) ?? latest).location,
			typed: [...replaced, ...kept].map(({ location }) => location).findLast(mayHoldDurations),
			text: inheritedFormatAt(latest.location),
			formats,
		},
	};
}

/** If deliveries differ in a column's format, new files could have either, and inherit none. */
function inheritedIfAgreed(formats: EarlierReading["formats"]): EarlierReading["formats"] {
	const byColumn = Map.groupBy(formats, ({ column }) => caseless(column));
	return [...byColumn.values()].map((all) => {
		const latest = all[0]!;
		const isAgreed = all.every(
			({ dialect, decimal, dateFormat }) =>
				dialect !== latest.dialect || (decimal === latest.decimal && dateFormat === latest.dateFormat),
		);
		return isAgreed ? latest : { ...latest, dialect: undefined, isDisputed: true };
	});
}

/**
 * Merged files are read in one format, which would change how some of them were read.
 * @param decided for the replaced deliveries
 * @param found for the new files
 */
function requireOneFormat(
	name: string,
	decided: DecidedFormats,
	found: DecidedFormats,
	stated: StatedFormats,
): void {
	const ofColumns = renamed(stated, caseless).formats!;
	for (const [column, formats] of Map.groupBy(decided, (one) => caseless(one.column)))
		for (const key of ["decimal", "dateFormat"] as const) {
			const isStated = (stated[key] ?? ofColumns[column]?.[key]) !== undefined;
			const isNeeded = found.some((one) => caseless(one.column) === column && one[key] !== undefined);
			if (isStated || !isNeeded || new Set(formats.flatMap((one) => one[key] ?? [])).size < 2) continue;
			throw new AlthingError(
				"data.cannot_extend",
				`The deliveries to be replaced store column "${formats[0]!.column}" in different formats, which \`althing data show ${name}\` lists. Nothing was replaced. Write all records in one format, and state it with --${key === "decimal" ? key : "date-format"}.`,
				{ name },
			);
		}
}

/**
 * Returns what was stated for replaced deliveries, with what is stated now. New codes take the place of a column's old
 * ones, so that a wrong one can be withdrawn. For other files, or deliveries that disagree, only the codes stay.
 */
function restated(replaced: readonly StatedFormats[], now: StatedFormats, isReread: boolean): StatedFormats {
	const old = (isReread ? agreedIn(replaced) : replaced.map(codesIn)).reduce(overriding, {});
	const given = renamed(now, caseless).formats!;
	const left = edited(old, (format, name) =>
		(name === undefined ? now : given[caseless(name)])?.missingValues
			? { ...format, missingValues: undefined }
			: format,
	);
	return overriding(left, now);
}

function agreedIn(stated: readonly StatedFormats[]): readonly StatedFormats[] {
	const withoutCodes = stated.map(({ encoding, layout, ...one }) => {
		const { formats = {}, ...common } = edited(one, ({ decimal, dateFormat }) => ({ decimal, dateFormat }));
		const columns = Object.entries(formats).filter(([, format]) => format.decimal ?? format.dateFormat);
		return { encoding, layout, common, columns: new Map(columns) };
	});
	return withoutCodes.every((one) => isDeepStrictEqual(one, withoutCodes[0])) ? stated : stated.map(codesIn);
}

function codesIn(stated: StatedFormats): StatedFormats {
	return edited(stated, ({ missingValues }) => ({ missingValues }));
}

/** Edits the format of all columns, and that of each named one. */
function edited(
	{ formats = {}, ...common }: StatedFormats,
	edit: (format: ColumnFormat, name?: string) => ColumnFormat,
): StatedFormats {
	const columns = Object.entries(formats).map(([name, format]) => [name, edit(format, name)]);
	return { ...edit(common), formats: Object.fromEntries(columns) };
}

function renamed(stated: StatedFormats | undefined, nameOf: (name: string) => string): StatedFormats {
	const columns = Object.entries(stated?.formats ?? {}).map(([name, format]) => [nameOf(name), format]);
	return { ...stated, formats: Object.fromEntries(columns) };
}
