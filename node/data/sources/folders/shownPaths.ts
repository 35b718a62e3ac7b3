/** Names the files of a folder in messages. */
import { relative, sep } from "node:path";
import { AlthingError } from "../../../../crypto/error.ts";

/** Returns a file's path for messages. Partition values are cells, so they are left out. */
export function shownPath(folder: string, path: string): string {
	const names = relative(folder, path).split(sep);
	return [folder.replace(/\/$/, ""), ...names.map((name) => name.replace(/=.*/s, "=*"))].join("/");
}

/** Like {@link shownPath}, and tells files apart that it would name alike. @param index the file's place in the folder */
export function shownFile(folder: string, path: string, index?: number): string {
	const shown = shownPath(folder, path);
	return index === undefined || shown === path ? shown : `${shown} (file ${index + 1})`;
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
