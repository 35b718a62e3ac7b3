/** Reads the files of a manifest as one source, in their order. A pass has one file open at a time. */
import { passEnded } from "../../../../src/data/cancellation.ts";
import type { RecordSource, SourcePart } from "../../../../src/data/columns.ts";
import type { DatasetSchema } from "../../../../src/data/schema.ts";
import { type FileOptions, openFile } from "../fileSource.ts";
import { type FolderFile, type FolderLocation, requireUnchanged } from "../location.ts";
import { partitionOf, withoutValues } from "../tables/partitions.ts";

type Read<T> = (source: RecordSource) => AsyncIterable<T>;

/** @throws AlthingError as {@link openFile}; a pass also throws `data.changed` */
export async function openFolder(
	folder: FolderLocation,
	description: DatasetSchema,
	options: FileOptions,
): Promise<RecordSource> {
	const { path, files, texts } = folder;
	const name = `Data folder ${path}`;
	const opened = new Set<RecordSource>();
	let interruptions = 0;
	let records = 0;
	const starts = files.map((file) => {
		records += file.records;
		return records - file.records;
	});

	const open = (file: FolderFile) =>
		openFile({ ...file, texts }, description, { ...options, partition: partitionOf(path, file.path) }).catch(
			(error: unknown) => Promise.reject(withoutValues(error, path, file.path)),
		);

	/** @param atStart the number of interruptions when the pass began */
	async function* ofFile<T>(file: FolderFile, atStart: number, read: Read<T>): AsyncIterable<T> {
		// A pass can take hours, so the check at its start is not enough.
		const alone = { ...folder, files: [file] };
		await requireUnchanged(alone);
		const source = await open(file);
		opened.add(source);
		try {
			if (interruptions !== atStart) throw passEnded(name);
			yield* read(source);
		} catch (error) {
			throw withoutValues(error, path, file.path);
		} finally {
			opened.delete(source);
			await source.close();
		}
		await requireUnchanged(alone);
	}

	async function* ofAll<T>(read: Read<T>): AsyncIterable<T> {
		const atStart = interruptions;
		for (const file of files) yield* ofFile(file, atStart, read);
	}

	const sample = await open(files[0]!);
	await sample.close();
	return {
		name,
		columns: sample.columns,
		allColumns: sample.allColumns!,
		allPlaces: sample.allPlaces!,
		cellColumns: sample.cellColumns!,
		texts: {
			columns: sample.texts!.columns,
			chunks: (...asked) => ofAll((source) => source.texts!.chunks(...asked)),
		},
		async parts() {
			const parts: SourcePart[] = [];
			let index = 0;
			for await (const own of ofAll(partsOf)) {
				// A file that cannot seek is one part, so that an epoch still takes the files in random order.
				for (const { first, rows } of own ?? [{ first: 0, rows: files[index]!.records }])
					if (rows > 0) parts.push({ first: starts[index]! + first, rows });
				index++;
			}
			return parts;
		},
		async *chunks(parts, how) {
			if (parts === undefined) return yield* ofAll((source) => source.chunks(undefined, how));
			const atStart = interruptions;
			for (const part of parts) {
				const index = starts.findLastIndex((start) => start <= part.first);
				const own = { ...part, first: part.first - starts[index]! };
				let { first } = part;
				for await (const chunk of ofFile(files[index]!, atStart, (source) => source.chunks([own], how))) {
					yield { ...chunk, first };
					first += chunk.rows;
				}
			}
		},
		interrupt() {
			interruptions++;
			for (const source of opened) source.interrupt();
		},
		async close() {
			for (const source of opened) await source.close();
		},
	};
}

async function* partsOf(source: RecordSource): AsyncIterable<readonly SourcePart[] | undefined> {
	yield await source.parts?.();
}
