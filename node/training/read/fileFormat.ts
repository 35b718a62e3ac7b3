/** The format of the file that a training reads: what it inherits, and what its owner is shown. */
import { AlthingError } from "#crypto/error.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import type { EarlierFormat } from "#src/data/formats/decideFormats.ts";
import { shortList } from "#src/data/shortList.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import type { FileFormat } from "../../api/data/fileFormat.ts";
import type { InheritedFormat } from "../../data/files/textFormat.ts";
import { MIN_KEY_ROWS, type UndescribedFile } from "../../data/measuring/fileTallies.ts";
import type { Run } from "../run.ts";

/** Shows how the file is read, before anything is charged. @param header the names that were found without a schema */
export async function showFormat(
	{ show }: Run,
	formats: readonly FileFormat[] = [],
	header?: readonly string[],
): Promise<void> {
	await show({ kind: "format", fileFormats: [...formats], ...(header && { names: [...header] }) });
}

/**
 * Asks whether a line that could be a record is the header. A script must say so with `--header-line`.
 * @throws AlthingError `data.no_header`
 */
export async function confirmHeader(
	{ show, path }: Pick<Run, "show" | "path">,
	{ header, isHeaderDoubtful, fileFormats }: UndescribedFile,
): Promise<void> {
	if (!isHeaderDoubtful) return;
	const line = fileFormats[0]?.headerLine ?? 1;

	if (await show({ kind: "header", line, names: [...header] })) return;
	throw createDoubtfulHeaderError(path, line);
}

export function createDoubtfulHeaderError(path: string, line = 1): AlthingError {
	return new AlthingError(
		"data.no_header",
		`Line ${line} of ${path} could be a record, which must not be used as the header because column names are public. If it holds the column names, pass --header-line ${line}. If it is a record, add a header line.`,
		{ path },
	);
}

/** Returns what a new schema for a file takes over from the file's latest registration. */
export function inheritanceFrom(registration: DatasetDetail | undefined): {
	readonly inherited?: InheritedFormat;
	readonly earlier?: readonly EarlierFormat[];
} {
	const { formats = [], fileFormats = [] } = registration ?? {};
	const { separator, encoding, layout = [] } = fileFormats.at(-1) ?? {};
	if (separator === undefined || encoding === undefined) return {};

	const inherited: InheritedFormat = {
		separator,
		encoding,
		...(layout.includes("row-names") && { header: "short" }),
		...(layout.includes("trailing-separator") && { trailingSeparator: true }),
	};
	return {
		inherited,
		earlier: formats.map(({ durationUnit: _, ...format }) => ({ ...format, isInherited: true })),
	};
}

/** Returns the layout to state, so that the node reads the file as it was measured, whatever schema it gets. */
export function measuredLayout(
	formats: readonly FileFormat[],
	stated: StatedFormats["layout"] = [],
): Pick<StatedFormats, "layout"> {
	const shared = formats[0]?.layout.filter((trait) => formats.every(({ layout }) => layout.includes(trait)));
	const layout = [...new Set([...stated, ...(shared ?? [])])];
	return layout.length === 0 ? {} : { layout };
}

export function hiddenKeysWarning(keys: readonly string[], person: string | undefined): string {
	return `Fewer than ${MIN_KEY_ROWS} ${person === undefined ? "records" : "persons"} have a value for these JSON keys: ${shortList(keys)}. They are left out, and the schema does not list them, because their names could reveal a record. To use one, declare it with --bounds or --categories.`;
}
