/**
 * Tells data files from what Spark, Hive, Arrow and DuckDB write beside them, by their names. A table with a
 * transaction log keeps files with deleted and uncommitted records, so it is refused.
 */
import { extname, join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { shortList } from "#src/data/shortList.ts";
import { fileName } from "./shownPaths.ts";

/** The manifest is stored as one value, and every pass checks all its files. */
const MAX_FILES = 10_000;

/** Hidden files, checksums and markers such as _SUCCESS. A partition may begin with an underscore. */
const MARKER = /^\.|^_(?!_HIVE_DEFAULT_PARTITION__$)[^=]*$|_\$folder\$$|^(?:Thumbs\.db|desktop\.ini)$/;
/** It holds the labels of the files beside it. */
const SAS_CATALOG = /\.sas7bcat$/i;
const UNFINISHED = /^_temporary$|^__magic|\._COPYING_$/;
const TRANSACTIONAL = [
	["Delta Lake", /^_delta_log$/],
	["Hudi", /^\.hoodie/],
	["Iceberg", /\.metadata\.json(?:\.gz)?$|^snap-\d+-.*\.avro$/],
	["Spark Structured Streaming", /^_spark_metadata$/],
	["Hive ACID", /^(?:base|(?:delete_)?delta_\d{7})_\d{7}(?:_v?\d+)*$/],
	["DuckLake", /^ducklake-[\da-f-]{36}/],
] as const;
/** Databricks marks each write, and keeps the files of failed and overwritten ones until VACUUM. */
const COMMIT = /^_(started|committed)_(\d+)$/;

export interface ListedFile {
	/** A local path, or s3://BUCKET/KEY. */
	readonly path: string;
	readonly sizeBytes: number;
	readonly modifiedMs: number;
	/** The versionOf a local file, or the ETag of an object. */
	readonly version: string | undefined;
	/** Present for an object on S3. */
	readonly credentialsFile?: string;
}

/** Judges the entries of one folder as they are listed. Its methods throw AlthingError `data.bad_folder`. */
export class FolderLayout {
	/** The paths within the folder that are skipped for their leading underscore. */
	readonly #underscored = new Set<string>();
	readonly #folder: string;
	readonly #files = new Map<string, ListedFile>();
	/** The Databricks write in each subfolder. */
	readonly #writes = new Map<string, { id: string; isCommitted: boolean }>();

	readonly #delivered: Pick<ReadonlySet<string>, "has">;
	#newFiles = 0;

	/** @param delivered the paths of files that a dataset has already. They do not count toward the limit */
	constructor(folder: string, delivered: Pick<ReadonlySet<string>, "has"> = new Set()) {
		this.#folder = folder;
		this.#delivered = delivered;
	}

	/** Whether a file or subfolder may hold records. @param names its path within the folder */
	admits(names: readonly string[]): boolean {
		return names.every((name, depth) => {
			this.refuseLog(name);
			if (UNFINISHED.test(name)) throw this.#unfinished();
			const [, stage, id] = COMMIT.exec(name) ?? [];
			if (id !== undefined) this.#noteWrite(names.slice(0, depth).join("/"), id, stage === "committed");
			if (SAS_CATALOG.test(name)) return false;
			if (!MARKER.test(name)) return true;

			if (name.startsWith("_")) this.#underscored.add(names.slice(0, depth + 1).join("/"));
			return false;
		});
	}

	/** Refuses the folder if a name in or above it belongs to a transactional table. */
	refuseLog(name: string): void {
		const [format] = TRANSACTIONAL.find(([, pattern]) => pattern.test(name)) ?? [];
		if (format !== undefined) throw this.#transactional(format);
	}

	add(file: ListedFile): void {
		if (!this.#files.has(file.path) && !this.#delivered.has(file.path)) this.#newFiles += 1;
		this.#files.set(file.path, file);
		if (this.#newFiles > MAX_FILES)
			throw badFolder(
				this.#folder,
				`it has more than ${MAX_FILES} files that are new to the dataset. Merge them into larger ones, or add them in several deliveries`,
			);
	}

	/** Returns the added files depth first and in the order of their names, whatever the locale or server. */
	files(): ListedFile[] {
		if ([...this.#writes.values()].some(({ isCommitted }) => !isCommitted)) throw this.#unfinished();
		const rank = ({ path }: ListedFile) => path.replaceAll("/", "\0");
		return [...this.#files.values()].sort((a, b) => (rank(a) < rank(b) ? -1 : 1));
	}

	/** Names the files that were skipped for their leading underscore, but end like the added ones. */
	skippedWarning(): string | undefined {
		const endingOf = (path: string) => extname(path).toLowerCase();
		const endings = new Set(Array.from(this.#files.keys(), endingOf));
		const skipped = [...this.#underscored]
			.filter((path) => endingOf(path) !== "" && endings.has(endingOf(path)))
			.map((path) => fileName(this.#folder, join(this.#folder, path)));
		if (skipped.length === 0) return undefined;
		return `Files whose names begin with _ are left out: ${shortList(skipped.sort())}. If they hold records, rename them.`;
	}

	#noteWrite(subfolder: string, id: string, isCommitted: boolean): void {
		const known = this.#writes.get(subfolder) ?? { id, isCommitted };
		if (known.id !== id) throw this.#transactional("Databricks");
		this.#writes.set(subfolder, { id, isCommitted: isCommitted || known.isCommitted });
	}

	#unfinished(): AlthingError {
		return badFolder(
			this.#folder,
			"its export is unfinished (it contains a marker such as _temporary, __magic, _started or ._COPYING_). Complete the export",
		);
	}

	#transactional(format: string): AlthingError {
		return badFolder(
			this.#folder,
			`the node cannot read its ${format} transaction log, and would count deleted records. Export the table to a new folder as plain Parquet`,
		);
	}
}

/**
 * Returns where the transaction log would be if a folder were a partition of a table, or Iceberg's `data`.
 * @param names the folder's path from the root of its file system or bucket
 * @returns paths of folders from the same root
 */
export function logsAbove(names: readonly string[]): string[][] {
	const [name = "", parent] = [names.at(-1), names.slice(0, -1)];
	if (name === "data") return [[...parent, "metadata"]];
	if (!name.includes("=")) return [];
	return [
		...["_delta_log", ".hoodie", "_spark_metadata"].map((log) => [...parent, log]),
		...logsAbove(parent),
	];
}

export function badFolder(path: string, why: string): AlthingError {
	return new AlthingError("data.bad_folder", `Data folder ${path} cannot be read as one table: ${why}.`, {
		path,
	});
}
