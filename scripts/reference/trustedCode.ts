/** The table of trusted files in SECURITY.md. */
import { join } from "node:path";
import { findPlace, trustedLines } from "../imports/completeness.ts";
import { importsOf, readSources } from "../imports/graph.ts";
import { code, table } from "./format.ts";

const ROOT = join(import.meta.dirname, "../..");

/** Rounded to two digits, or to thousands, so that the page does not change with every commit. */
function about(parts: readonly { readonly lines: number }[]): string {
	const lines = parts.reduce((sum, part) => sum + part.lines, 0);
	const step = lines < 10_000 ? 100 : 1000;
	return (step * Math.round(lines / step)).toLocaleString("en-US");
}

/** Returns the packages that the default parts import. */
function defaultLibraries(): string[] {
	const sources = readSources(ROOT, ["crypto", "src", "protocols", "node"]).filter(({ file }) => {
		const place = findPlace(file);
		return place !== undefined && "isDefault" in place && place.isDefault;
	});
	const names = sources
		.flatMap(importsOf)
		.filter(({ target, isPackage }) => isPackage && !target.startsWith("node:"))
		.map(({ target }) => target.split("/", target.startsWith("@") ? 2 : 1).join("/"))
		.map((name) => name.replace(/^(@libp2p)\/.*/, "$1/*"));
	return [...new Set(names)].sort();
}

export function trustedTable(): string {
	const parts = [...trustedLines(ROOT)].map(([part, files]) => ({
		...part,
		lines: [...files.values()].reduce((sum, lines) => sum + lines, 0),
	}));
	const usual = parts.filter(({ isDefault }) => isDefault);
	const others = parts.filter(({ isDefault }) => !isDefault);
	const tabulate = (some: typeof parts) =>
		table(
			["Part", "Duty", "Lines"],
			some.map((part) => [part.name, part.duty, about([part])]),
		);

	return [
		`The default paths rest on about **${about(usual)} lines**:`,
		tabulate(usual),
		`They also rest on Node.js, with V8 and OpenSSL, and on the libraries that these parts import: ${defaultLibraries()
			.map((name) => code(name))
			.join(", ")}.`,
		`Other features add about ${about(others)} lines:`,
		tabulate(others),
	].join("\n\n");
}
