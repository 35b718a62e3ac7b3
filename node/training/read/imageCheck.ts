import { UNDESCRIBED_READING, undescribed } from "../../data/describing/undescribed.ts";
import { checkImages } from "../../data/streaming/embeddingPass.ts";
import { noColumn } from "../declarations.ts";
import type { Run } from "../run.ts";

/** @throws AlthingError `data.bad_image`, `train.no_column`, or a read error */
export async function requireImages({ path, options }: Pick<Run, "path" | "options">): Promise<void> {
	const { embedded = [], sheet, headerLine: line, missingValues = [], formats } = options;
	const columns = embedded
		.filter(({ kind }) => kind === "image")
		.map((column) => ({
			...column,
			missingValues: [...missingValues, ...(formats?.[column.name]?.missingValues ?? [])],
		}));
	if (columns.length === 0) return;

	const names = columns.map(({ name }) => name);
	const file = await undescribed(
		{ path, sheet, given: { columns: names, line }, stated: options },
		UNDESCRIBED_READING,
	);
	const header = file.columns.map(({ name }) => name);
	const absent = names.find((name) => !header.includes(name));
	if (absent !== undefined) throw noColumn(absent, header);

	const ignore = header.filter((name) => !names.includes(name));
	await checkImages({
		location: file.location,
		description: { name: "images", label: { kind: "none" }, features: { scale: "none", columns }, ignore },
		settings: UNDESCRIBED_READING,
	});
}
