/** Names the files of a folder in messages. */
import { relative, sep } from "node:path";
import { AlthingError } from "#crypto/error.ts";

/**
 * Names a file within its folder. Partition values are cells, so the file's number stands in for them.
 * @param index the file's place in the folder
 */
export function fileName(folder: string, path: string, index?: number): string {
	const names = relative(folder, path).split(sep);
	const name = names.map((one) => one.replace(/=.*/s, "=*")).join("/");
	return index !== undefined && name.includes("=*") ? `${name} (file ${index + 1})` : name;
}

/** Returns a file's whole path, with its {@link fileName}. */
export function shownFile(folder: string, path: string, index?: number): string {
	return `${folder.replace(/\/$/, "")}/${fileName(folder, path, index)}`;
}

/** Restates an error about a file with its {@link shownFile}. */
export function withoutValues(error: unknown, folder: string, path: string, index?: number): unknown {
	return renamedIn(error, path, shownFile(folder, path, index));
}

/** Restates an error with another name for a path. */
export function renamedIn(error: unknown, path: string, name: string): unknown {
	if (!(error instanceof AlthingError) || name === path) return error;
	const renamed = (text: string) => text.split(path).join(name);
	const facts = Object.entries(error.facts).map(([key, fact]) => [
		key,
		typeof fact === "string" ? renamed(fact) : fact,
	]);
	return new AlthingError(error.code, renamed(error.message), Object.fromEntries(facts));
}
