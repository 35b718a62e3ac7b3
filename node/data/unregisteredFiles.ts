/** Finds the files that have arrived in a dataset's folder since it was registered or extended. */
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { Datasets } from "./datasets.ts";
import { newFiles } from "./deliveries/newFiles.ts";
import { locationOf, type RegisteredDataset } from "./registered.ts";
import { type ListedFile, listFolder } from "./sources/folders/listing.ts";
import { batchesOf, MAX_SMALL_BYTES } from "./sources/folders/runs.ts";
import { fileName } from "./sources/folders/shownPaths.ts";
import { examiningPasses } from "./streaming/registration/passes.ts";

/**
 * Says which files `data extend` would add, for the operator. Returns undefined if there are none.
 * @throws AlthingError as {@link listFolder}
 */
export async function unregisteredFiles(
	datasets: Pick<Datasets, "source" | "streams">,
	dataset: RegisteredDataset,
	signal = new AbortController().signal,
): Promise<string | undefined> {
	const location = locationOf(dataset);
	if (location?.kind !== "folder") return undefined;
	const set = datasets.source(dataset);
	const access = { ...set.settings, signal };
	const found = await newFiles({ name: dataset.name }, dataset, [], access).catch((error: unknown) => {
		if (!hasCode(error, "data.nothing_new")) throw error;
	});
	if (!found) return undefined;

	// A manifest leaves out files without records, so small files have to be opened.
	const sheet = location.files[0]?.format?.sheet?.name;
	const folder = { ...found.location, sheet, stated: dataset.stated, mapping: set.location.mapping };
	const { examine } = examiningPasses(set, {
		executor: datasets.streams.folders.executor(set.settings),
		signal,
	});
	const withRecords = async (batch: ListedFile[]) => {
		if (batch[0]!.sizeBytes > MAX_SMALL_BYTES) return batch;
		const records: number[] = [];
		try {
			await examine(folder, batch, (some) => records.push(...some.map((one) => one?.file.records ?? 0)));
		} catch (error) {
			// `data extend` explains what is wrong with the file.
			if (!(error instanceof AlthingError && error.code.startsWith("data."))) throw error;
		}
		return batch.filter((_, i) => records[i] !== 0);
	};

	const known = new Set(found.except);
	const others = (await listFolder(folder, access)).filter(({ path }) => !known.has(path));
	for (const batch of batchesOf(others)) {
		const names = (await withRecords(batch)).map(({ path }) => fileName(folder.path, path));
		if (names.length > 0)
			return `${folder.path} has files that are not registered, such as ${names.slice(0, 3).join(", ")}`;
	}
	return undefined;
}
