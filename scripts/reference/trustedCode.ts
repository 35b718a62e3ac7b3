/** The table of trusted files in SECURITY.md. */
import { join, posix } from "node:path";
import { trustedLines } from "../imports/trusted.ts";
import { code, table } from "./format.ts";

/** Rounded, so that the page does not change with every commit. */
function hundreds(lines: number): string {
	return (100 * Math.round(lines / 100)).toLocaleString("en-US");
}

function pathList(paths: readonly string[]): string {
	const byFolder = Map.groupBy(paths, (path) => posix.dirname(path));
	const nameOf = (path: string) => posix.basename(path, ".ts") + (path.endsWith("/") ? "/" : "");
	return [...byFolder]
		.map(([folder, own]) => `${code(`${folder}/`)} ${own.map(nameOf).join(", ")}`)
		.join("; ");
}

export function trustedTable(): string {
	const parts = [...trustedLines(join(import.meta.dirname, "../.."))].map(([part, files]) => ({
		...part,
		lines: [...files.values()].reduce((sum, lines) => sum + lines, 0),
	}));
	const total = parts.reduce((sum, { lines }) => sum + lines, 0);
	return table(
		["Part", "Duty", "Files", "Lines"],
		[
			...parts.map(({ name, duty, paths, lines }) => [name, duty, pathList(paths), hundreds(lines)]),
			["All", "", "", hundreds(total)],
		],
	);
}
