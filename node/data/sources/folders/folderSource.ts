/** Reads the files of a manifest as one source, in their order. A pass reads one file, or one run of small ones, at a time. */

import { passEnded } from "#src/data/cancellation.ts";
import type { ColumnChunk, PassHints, RecordSource, SourcePart } from "#src/data/columns.ts";
import { mappedSource } from "#src/data/mapping/mappedSource.ts";
import type { FilePlace } from "#src/data/recordTally.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { changed } from "#src/data/split/split.ts";
import { SharedEngine } from "../engine/lockedEngine.ts";
import { type FileOptions, openFile } from "../fileSource.ts";
import { type FolderFile, type FolderLocation, requireUnchanged } from "../location.ts";
import { isOnS3 } from "../s3/endpoint.ts";
import { partitionOf } from "../tables/partitions.ts";
import { type LocalFile, localFile } from "./localFile.ts";
import { alikeBatches, type Run, runsOf } from "./runs.ts";
import { fileName, renamedIn, withoutValues } from "./shownPaths.ts";

type Read<T> = (source: RecordSource, run: readonly FolderFile[]) => AsyncIterable<T>;

/**
 * @param schemaOf returns the schema to read a file with, if it differs between deliveries
 * @throws AlthingError as {@link openFile}; a pass also throws `data.changed`
 */
export async function openFolder(
	folder: FolderLocation,
	description: DatasetSchema,
	options: FileOptions,
	schemaOf: (file: FolderFile) => DatasetSchema = () => description,
): Promise<RecordSource> {
	const { files } = folder;
	const name = `Data folder ${folder.path}`;
	const opened = new Map<RecordSource, LocalFile>();
	const shared = new SharedEngine(files, options.limits);
	let interruption = new AbortController();
	/** The last file read, so that an object is not downloaded twice in a row. */
	let kept: { readonly file: FolderFile; readonly local: LocalFile } | undefined;
	const indexOf = new Map(files.map((file, index) => [file, index]));
	let records = 0;
	const starts = files.map((file) => {
		records += file.records;
		return records - file.records;
	});

	const nameOf = (index: number) => fileName(folder.path, files[index]!.path, index);
	const passSignal = () =>
		AbortSignal.any([interruption.signal, ...(options.signal ? [options.signal] : [])]);

	async function keep(next: typeof kept): Promise<void> {
		const last = kept;
		kept = next;
		await last?.local.release();
	}

	async function take(file: FolderFile, signal: AbortSignal): Promise<LocalFile> {
		const last = kept;
		kept = undefined;
		if (last?.file === file) return last.local;
		await last?.local.release();
		return localFile(file, { ...options, signal });
	}

	const requireSame = (some: readonly FolderFile[]) => requireUnchanged({ ...folder, files: [...some] });

	async function* ofRun<T>(
		{ files: run, layout }: Run,
		signal: AbortSignal,
		read: Read<T>,
	): AsyncIterable<T> {
		const file = run[0]!;
		const { path, header = [], texts, columns, mapping } = file.delivery ?? folder;
		const format = file.format?.columns.length === 0 ? { ...file.format, columns: header } : file.format;
		const { formats } = file.delivery ?? options;
		let local: LocalFile | undefined;
		let source: RecordSource | undefined;
		try {
			local = await take(file, signal);
			const own = { ...file, path: local.path, format, texts, columns };
			const [first, ...later] = run.map((one) => ({ ...one, partition: partitionOf(path, one.path) }));
			const footer = layout && { columns: layout, records: file.records };
			const reading = { ...options, formats, shared, partition: first!.partition, later, footer };
			source = await mappedSource(schemaOf(file), mapping, (schema) => openFile(own, schema, reading));
			opened.set(source, local);
			if (signal.aborted) throw passEnded(name);
			yield* read(source, run);
		} catch (error) {
			throw withoutValues(renamedIn(error, local?.path ?? file.path, file.path), path, file.path);
		} finally {
			if (source) opened.delete(source);
			await source?.close();
			await (source && local && !signal.aborted ? keep({ file, local }) : local?.release());
		}
	}

	async function* ofFile<T>(file: FolderFile, signal: AbortSignal, read: Read<T>): AsyncIterable<T> {
		// A pass can take hours, so the check at its start is not enough.
		await requireSame([file]);
		yield* ofRun({ files: [file] }, signal, read);
		await requireSame([file]);
	}

	async function* ofAll<T>(read: Read<T>): AsyncIterable<T> {
		const signal = passSignal();
		for (const batch of alikeBatches(folder, options.limits)) {
			await requireSame(batch);
			for (const run of await runsOf(batch, shared)) {
				try {
					yield* ofRun(run, signal, read);
				} catch (error) {
					// Read alone, the faulty file is named, with its own record numbers.
					if (run.files.length > 1 && !signal.aborted)
						for (const file of run.files) for await (const _ of ofFile(file, signal, read));
					throw error;
				}
				await requireSame(run.files);
			}
		}
	}

	function chunksOf(parts: readonly SourcePart[] | undefined, how: PassHints | undefined): Read<ColumnChunk> {
		return async function* (source, run) {
			const { delivery } = run[0]!;
			const first = indexOf.get(run[0]!)!;
			let [place, rows] = [0, 0];
			for await (const chunk of source.chunks(parts, how)) {
				rows += chunk.rows;
				// The engine ends a chunk with its file. The source itself checks the total.
				if (run.length > 1 && rows > (run[place]?.records ?? 0)) throw changed(name);
				yield {
					...chunk,
					...(delivery && { numbering: delivery.numbering }),
					...(!parts && { file: first + place }),
				};
				if (run.length > 1 && rows === run[place]!.records) [place, rows] = [place + 1, 0];
			}
		};
	}

	async function ask<T>(file: FolderFile, signal: AbortSignal, question: (source: RecordSource) => T) {
		const answers = ofFile(file, signal, async function* (source) {
			yield await question(source);
		});
		return (await Array.fromAsync(answers))[0] as Awaited<T>;
	}

	async function placesOf(numbers: readonly number[]): Promise<FilePlace[]> {
		const places: FilePlace[] = [];
		for (const [index, some] of Map.groupBy(numbers, (record) =>
			starts.findLastIndex((start) => start < record),
		)) {
			const file = files[index]!;
			const own = some.map((record) => record - starts[index]!);
			const lines = file.format && (await ask(file, passSignal(), ({ texts }) => texts!.linesOf!(own)));
			const found = { file: nameOf(index), unit: lines ? "line" : "record" } as const;
			places.push(
				...own.map((record, i) => ({ ...found, number: (lines?.[i] as number | undefined) ?? record })),
			);
		}
		return places;
	}

	const sample = await ask(files[0]!, passSignal(), (source) => source).catch(async (error: unknown) => {
		await shared.close();
		throw error;
	});
	return {
		name,
		columns: sample.columns,
		allColumns: sample.allColumns!,
		allPlaces: sample.allPlaces!,
		cellColumns: sample.cellColumns!,
		texts: {
			columns: sample.texts!.columns,
			chunks: (...asked) => ofAll((source) => source.texts!.chunks(...asked)),
			linesOf: placesOf,
			files: { records: files.map((file) => file.records), nameOf },
		},
		async parts() {
			const parts: SourcePart[] = [];
			const signal = passSignal();
			for (const [index, file] of files.entries()) {
				// Each row group of an object would cost a download of the whole.
				const own = isOnS3(file.path) ? undefined : await ask(file, signal, (source) => source.parts?.());
				// A file that cannot seek is one part, so that an epoch still takes the files in random order.
				for (const { first, rows } of own ?? [{ first: 0, rows: file.records }])
					if (rows > 0) parts.push({ first: starts[index]! + first, rows });
			}
			return parts;
		},
		async *chunks(parts, how) {
			if (parts === undefined) return yield* ofAll(chunksOf(undefined, how));
			const signal = passSignal();
			for (const part of parts) {
				const index = starts.findLastIndex((start) => start <= part.first);
				const own = { ...part, first: part.first - starts[index]! };
				let { first } = part;
				for await (const chunk of ofFile(files[index]!, signal, chunksOf([own], how))) {
					yield { ...chunk, first };
					first += chunk.rows;
				}
			}
		},
		interrupt() {
			interruption.abort();
			interruption = new AbortController();
			for (const source of opened.keys()) source.interrupt();
		},
		async close() {
			interruption.abort();
			for (const [source, local] of opened) await source.close().finally(local.release);
			await keep(undefined);
			await shared.close();
		},
	};
}
