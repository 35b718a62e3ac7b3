/**
 * Describes the columns of a file that published coefficients or a score read. Unlike a schema, the description has the
 * file's own values and ranges, so it stays in this process.
 */
import type { ExternalColumns } from "#src/analysis/validation/externalScorer.ts";
import { isMissingWord } from "#src/data/features/cellCodes.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { numberIn } from "#src/data/features/numberTexts.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import { MAX_LEVELS } from "#src/techniques/study/formula/columns.ts";
import type { Coefficients, SourceSpec } from "#src/techniques/study/performance/sources/keys.ts";
import type { FileAccess } from "../sources/remoteSettings.ts";
import type { ColumnLook } from "./columnLook.ts";
import { lookInto } from "./fileLook.ts";
import type { NamedFile } from "./undescribed.ts";

/**
 * @param where the caller's condition, whose columns are described too
 * @throws AlthingError `data.*`
 */
export async function describeExternalColumns(
	file: NamedFile,
	{ coefficients, score, outcome }: SourceSpec,
	where: string | undefined,
	access: FileAccess,
): Promise<ExternalColumns> {
	const decimal = file.stated?.decimal;
	const sample = await lookInto(file, decimal, access);
	const texts = caseless([coefficients?.formula, score, outcome, where].join("\n"));
	// The start of a sorted file shows only some levels, so columns with few values are read to the end.
	const counted = sample.columns.flatMap(({ name }) =>
		texts.includes(caseless(name)) && sample.cells.get(name)!.size <= 2 * MAX_LEVELS ? name : [],
	);
	const { columns: looks, cells } = await lookInto(file, decimal, access, counted);

	const levels: Record<string, number[]> = {};
	const columns = looks.flatMap((look): FeatureColumn | [] => {
		const name = normalText(look.name);
		const values = [...new Set([...cells.get(look.name)!.keys()].map(normalText))].filter(
			(text) => !isMissingWord(text) || caseless(text) === "none",
		);
		const numbers = values.flatMap((text) => numberIn(text, decimal) ?? numberIn(text, "comma") ?? []);
		if (look.kind !== "number" && (numbers.length < values.length || values.length === 0))
			return describeText(name, look, values, coefficients);

		const distinct = [...new Set(numbers)].sort((one, other) => one - other);
		if (counted.includes(look.name) && distinct.length >= 2 && distinct.length <= MAX_LEVELS)
			levels[name] = distinct;
		return { name, kind: "number", bounds: boundValues(distinct) };
	});
	const ignore = looks
		.map(({ name }) => normalText(name))
		.filter((name) => !columns.some((one) => one.name === name));
	return {
		schema: { name: "file", label: { kind: "none" }, features: { scale: "unit", columns }, ignore },
		levels,
	};
}

function boundValues(ascending: readonly number[]): [number, number] {
	const [low = 0, high = 0] = [ascending[0], ascending.at(-1)];
	if (low < high) return [low, high];
	return low === 1 ? [0, 1] : [low, low + 1];
}

function describeText(
	name: string,
	{ kind, words }: ColumnLook,
	values: readonly string[],
	coefficients: Coefficients | undefined,
): FeatureColumn | [] {
	if (kind === "date" || kind === "timestamp")
		return { name, kind: "date", bounds: ["1900-01-01", "2199-12-31"] };
	if (kind === "yes-no" && words === undefined) return { name, kind };
	if (values.length > MAX_LEVELS) return [];

	// A level of the model need not occur in the file. A level of the file must have a coefficient.
	const reference = coefficients?.reference?.[name];
	const named = Object.keys(coefficients?.terms ?? {}).flatMap((term) =>
		term.startsWith(name) && !term.includes(":") && !coefficients!.formula.includes(term)
			? term.slice(name.length)
			: [],
	);
	const all = [...(reference === undefined ? [] : [String(reference)]), ...named, ...values.toSorted()];
	const byCase = new Map(all.toReversed().map((level) => [caseless(level), level]));
	// As in R, capital letters do not sort first. The order decides the reference level and the event.
	return { name, kind: "category", values: [...byCase.keys()].sort().map((key) => byCase.get(key)!) };
}
