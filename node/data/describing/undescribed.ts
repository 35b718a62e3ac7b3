/** Opens a file or folder that has no schema yet, with the checks and the readers that registration uses. */
import { AlthingError } from "#crypto/error.ts";
import type { SourceTexts } from "#src/data/columns.ts";
import { DEFAULT_TIME_UNIT, type TimeUnit } from "#src/data/features/durations.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { TextExpectation } from "../files/textFormat.ts";
import { withUnits } from "../sources/durationUnits.ts";
import { inspected } from "../sources/fileSource.ts";
import { isFolder } from "../sources/folders/listing.ts";
import { type Examiner, type Manifest, manifestOf } from "../sources/folders/manifest.ts";
import {
	type FileLocation,
	type FolderLocation,
	recognized,
	type StreamSettings,
	type UnreadFile,
} from "../sources/location.ts";
import { examiningOptions, openLocation } from "../sources/openLocation.ts";

export type NamedFile = Pick<
	UnreadFile,
	"path" | "sheet" | "credentialsFile" | "given" | "stated" | "inherited" | "labelsFor"
>;

export interface Undescribed<Location = FileLocation | FolderLocation> {
	readonly location: Location;
	readonly columns: SourceTexts["columns"];
	/** The names of the columns that some file of a folder lacks. No schema can read them. */
	readonly partial: readonly string[];
	readonly records: number;
	readonly warnings: readonly string[];
}

/** For readers to which node.yaml does not apply. */
export const UNDESCRIBED_READING: StreamSettings = {
	engineThreads: 1,
	engineMemoryMiB: 512,
	batchMemoryMiB: 8,
	isUnconfigured: true,
};

/**
 * @param examine chooses the files of a folder; by default all
 * @throws AlthingError `data.*` if it cannot be read, `data.no_columns` for images
 */
export async function undescribed(
	{ checkHeader, ...file }: NamedFile & Pick<TextExpectation, "checkHeader">,
	settings: StreamSettings,
	examine?: Examiner,
): Promise<Undescribed> {
	const { path } = file;
	const options = examiningOptions(settings, undefined);
	if (await isFolder(path))
		return ofFolder(await manifestOf({ ...file, kind: "file" }, undefined, options, { examine }));

	const location = await recognized({ ...file, checkHeader });
	if (location.kind === "idx")
		throw new AlthingError(
			"data.no_columns",
			`${path} holds images, which have no column names. Give the number of pixels in the schema instead: features: { count: 784, bounds: [0, 255], scale: unit }.`,
			{ path },
		);
	return { ...(await inspected(location, options)), location, partial: [] };
}

function ofFolder({ location, columns, warnings }: Manifest): Undescribed {
	const partial = columns.flatMap(({ name, isPartial, isRowNames }) =>
		isPartial && !isRowNames ? name : [],
	);
	const records = location.files.reduce((sum, file) => sum + file.records, 0);
	return { location, columns, partial, records, warnings };
}

/** Returns the names of the columns that hold durations. */
export function durationsIn(columns: SourceTexts["columns"]): string[] {
	return columns.flatMap(({ name, storedUnit }) => (storedUnit === undefined ? [] : name));
}

/**
 * Opens all cells as text for the duration of `use`.
 * @param unitOf the unit in which a column of durations is read
 * @throws AlthingError `data.*`
 */
export async function withTexts<T>(
	{ location, columns, stated }: Pick<Undescribed, "location" | "columns"> & Pick<NamedFile, "stated">,
	settings: StreamSettings,
	use: (texts: SourceTexts, source: string) => Promise<T>,
	unitOf: (column: string) => TimeUnit = () => DEFAULT_TIME_UNIT,
): Promise<T> {
	const ignoringAll: DatasetSchema = {
		name: "undescribed",
		label: { kind: "none" },
		features: { count: 0, bounds: [0, 1], scale: "none" },
		ignore: columns.map(({ name }) => name),
	};
	const units = new Map(durationsIn(columns).map((name) => [name, unitOf(name)]));
	const formats = units.size === 0 ? location.formats : withUnits(location.formats ?? [], units);
	const source = await openLocation({ ...location, formats }, ignoringAll, settings, { raw: false, stated });
	return use(source.texts!, source.name).finally(() => source.close());
}
