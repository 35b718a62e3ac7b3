/** Reads the files of a manifest as one source, in their order. A pass has one file open at a time. */

import { passEnded } from "../../../../src/data/cancellation.ts";
import type { ColumnChunk, RecordSource, SourcePart } from "../../../../src/data/columns.ts";
import { mappedSource } from "../../../../src/data/mapping/mappedSource.ts";
import type { FilePlace } from "../../../../src/data/recordTally.ts";
import type { DatasetSchema } from "../../../../src/data/schema.ts";
import { SharedEngine } from "../engine/lockedEngine.ts";
import { type FileOptions, openFile } from "../fileSource.ts";
import { type FolderFile, type FolderLocation, requireUnchanged } from "../location.ts";
import { isOnS3 } from "../s3/endpoint.ts";
import { partitionOf } from "../tables/partitions.ts";
import { fileName, type LocalFile, localFile } from "./localFile.ts";
import { renamedIn, withoutValues } from "./shownPaths.ts";

type Read<T> = (source: RecordSource, file: FolderFile) => AsyncIterable<T>;

function chunksOf(...asked: Parameters<RecordSource["chunks"]>): Read<ColumnChunk> {
	return async function* (source, { delivery }) {
		for await (const chunk of source.chunks(...asked))
			yield delivery ? { ...chunk, numbering: delivery.numbering } : chunk;
	};
}

/** @throws AlthingError as {@link openFile}; a pass also throws `data.changed` */
export async function openFolder(
	folder: FolderLocation,
	description: DatasetSchema,
	options: FileOptions,
): Promise<RecordSource> {
	const { files } = folder;
	const name = `Data folder ${folder.path}`;
	const opened = new Map<RecordSource, LocalFile>();
	const shared = new SharedEngine(files, options.limits);
	let interruption = new AbortController();
	/** The last file read, so that an object is not downloaded twice in a row. */
	let kept: { readonly file: FolderFile; readonly local: LocalFile } | undefined;
	let records = 0;
	const starts = files.map((file) => {
		records += file.records;
		return records - file.records;
	});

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

	async function* ofFile<T>(file: FolderFile, signal: AbortSignal, read: Read<T>): AsyncIterable<T> {
		// A pass can take hours, so the check at its start is not enough.
		const alone = { ...folder, files: [file] };
		await requireUnchanged(alone);
		const { path, header = [], texts, columns, mapping } = file.delivery ?? folder;
		const format = file.format?.columns.length === 0 ? { ...file.format, columns: header } : file.format;
		const { formats } = file.delivery ?? options;
		let local: LocalFile | undefined;
		let source: RecordSource | undefined;
		try {
			local = await take(file, signal);
			const own = { ...file, path: local.path, format, texts, columns };
			const reading = { ...options, formats, shared, partition: partitionOf(path, file.path) };
			source = await mappedSource(description, mapping, (schema) => openFile(own, schema, reading));
			opened.set(source, local);
			if (signal.aborted) throw passEnded(name);
			yield* read(source, file);
		} catch (error) {
			throw withoutValues(renamedIn(error, local?.path ?? file.path, file.path), path, file.path);
		} finally {
			if (source) opened.delete(source);
			await source?.close();
			await (source && local && !signal.aborted ? keep({ file, local }) : local?.release());
		}
		await requireUnchanged(alone);
	}

	async function* ofAll<T>(read: Read<T>): AsyncIterable<T> {
		const signal = passSignal();
		for (const file of files) yield* ofFile(file, signal, read);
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
			const found = { file: fileName(folder, index), unit: lines ? "line" : "record" } as const;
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
			async hasTypedFractions(place) {
				for (const file of files.filter(({ kind }) => kind === "json"))
					if (await ask(file, passSignal(), ({ texts }) => texts!.hasTypedFractions!(place))) return true;
				return false;
			},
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
			const signal = passSignal();
			if (parts === undefined) {
				for (const [index, file] of files.entries())
					for await (const chunk of ofFile(file, signal, chunksOf(undefined, how)))
						yield { ...chunk, file: index };
				return;
			}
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
