/**
 * The folders of `data.folders`, whose files an admin can choose in the dashboard. A path counts by where it leads, after
 * all symbolic links. The check does not defend against a local user who replaces a link while the node reads it.
 */
import { opendir, realpath, stat } from "node:fs/promises";
import { isAbsolute, join, resolve, sep } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import type { FileEntry, FileListing, FileService } from "../api/data/files.ts";
import { explainHiddenPath } from "../lifecycle/hiddenPaths.ts";

export const MAX_FOLDER_ENTRIES = 10_000;

interface AllowedFoldersOptions {
	/** Absolute paths. Undefined if the operator has not set the key. */
	readonly folders: readonly string[] | undefined;
	/** The data directory and the node's secret files, which are excluded even inside an allowed folder. */
	readonly excluded: readonly string[];
	readonly maxEntries?: number;
}

/** Returns what a path leads to, or undefined if that is missing or not allowed. */
type Examine = (path: string) => Promise<Omit<FileEntry, "name"> | undefined>;

const byName = new Intl.Collator("en", { numeric: true }).compare;

export class AllowedFolders implements FileService {
	readonly #folders: readonly string[];
	readonly #options: AllowedFoldersOptions;

	constructor(options: AllowedFoldersOptions) {
		this.#folders = [...new Set(options.folders?.map((folder) => resolve(folder)))];
		this.#options = options;
	}

	/** @throws AlthingError `file.not_allowed`, `file.unreadable_folder`, `file.too_many_entries` */
	async list({ folder }: { readonly folder?: string | undefined }): Promise<FileListing> {
		const entries: FileEntry[] =
			folder === undefined
				? this.#folders.map((path) => ({ name: path, path, kind: "folder" }))
				: await this.#listEntries(folder);
		return { folders: [...this.#folders], isRestricted: this.#options.folders !== undefined, entries };
	}

	/** Without `data.folders`, a session may name any path, as it could before that key existed. */
	async requireAllowed(path: string): Promise<void> {
		if (this.#options.folders === undefined) return;
		// A folder is refused too, because its reader follows the links in it.
		const examine = await this.#prepare();
		if ((await examine(path))?.kind !== "file") throw refusePath(path, "file");
	}

	async #listEntries(folder: string): Promise<FileEntry[]> {
		const examine = await this.#prepare();
		if ((await examine(folder))?.kind !== "folder") {
			if (!this.#folders.includes(folder)) throw refusePath(folder, "folder");
			throw refuseUnreadable(
				folder,
				"it is missing, is not a folder, or belongs to the node's data directory",
			);
		}

		const names = await readVisibleNames(folder, this.#options.maxEntries ?? MAX_FOLDER_ENTRIES);
		const entries: FileEntry[] = [];
		for (const name of names.sort(byName)) {
			const found = await examine(join(folder, name));
			if (found !== undefined) entries.push({ name, ...found });
		}
		return entries.sort((a, b) => Number(a.kind === "file") - Number(b.kind === "file"));
	}

	/** Resolves the configured paths for each call, because a folder may be mounted after the node has started. */
	async #prepare(): Promise<Examine> {
		const [allowed, excluded] = await Promise.all([
			resolveExisting(this.#folders),
			resolveExisting(this.#options.excluded),
		]);
		return async (path) => {
			// The system and a reader that normalizes `link/..` as text would disagree about the target.
			if (!isAbsolute(path) || path.split(sep).includes("..")) return undefined;
			const [real] = await resolveExisting([path]);
			if (real === undefined || !isInAny(real, allowed) || isInAny(real, excluded)) return undefined;

			const found = await stat(real).catch(() => undefined);
			if (found?.isDirectory()) return { path, kind: "folder" };
			if (!found?.isFile()) return undefined;
			return { path, kind: "file", sizeBytes: found.size, modifiedAt: found.mtime.toISOString() };
		};
	}
}

async function resolveExisting(paths: readonly string[]): Promise<string[]> {
	const results = await Promise.allSettled(paths.map((path) => realpath(path)));
	return results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
}

function isInAny(path: string, folders: readonly string[]): boolean {
	return folders.some((folder) => path === folder || path.startsWith(join(folder, sep)));
}

async function readVisibleNames(folder: string, maxEntries: number): Promise<string[]> {
	const names: string[] = [];
	try {
		for await (const { name } of await opendir(folder))
			if (!name.startsWith(".") && names.push(name) > maxEntries) break;
	} catch (error) {
		throw refuseUnreadable(
			folder,
			`the node's user cannot read it (${(error as NodeJS.ErrnoException).code})`,
		);
	}
	if (names.length <= maxEntries) return names;
	throw new AlthingError(
		"file.too_many_entries",
		`${folder} has more than ${maxEntries.toLocaleString("en")} entries, which is too many to list. Ask the operator to put your file in a smaller folder.`,
		{ path: folder, limit: maxEntries },
	);
}

/** The error is the same for a missing path, so that it does not reveal what exists outside the allowed folders. */
function refusePath(path: string, kind: FileEntry["kind"]): AlthingError {
	return new AlthingError(
		"file.not_allowed",
		`${path} is not a ${kind} within the folders that the operator has allowed. Choose a listed one, or ask the operator to add its folder to data.folders in node.yaml.`,
		{ path },
	);
}

function refuseUnreadable(folder: string, reason: string): AlthingError {
	return new AlthingError(
		"file.unreadable_folder",
		`${folder} cannot be listed: ${reason}. ${explainHiddenPath(folder) ?? "Ask the operator to check data.folders in node.yaml."}`,
		{ path: folder },
	);
}
