/** The libraries in the reader of SPSS, Stata and SAS files, which scripts/readstat compiles and npm does not know. */
import { type Component, type CopiedFile, formatCpe } from "./component.ts";
import { storedText } from "./licenses.ts";

export const READSTAT_FOLDER = "node/data/files/statistics/readstat";

/** @param files the package's copies of the files in {@link READSTAT_FOLDER} */
export function listReadStatComponents(files: readonly CopiedFile[]): Component[] {
	if (files.length === 0) return [];
	const linked: Component[] = [
		{
			purl: "pkg:github/webassembly/wasi-libc",
			name: "wasi-libc",
			license: "MIT AND BSD-2-Clause",
			texts: [storedText("wasi-libc")],
			delivery: "embedded",
			dependsOn: [],
		},
		{
			purl: "pkg:github/ziglang/zig@0.15.2",
			name: "zig",
			version: "0.15.2",
			cpe: formatCpe("zig", "0.15.2"),
			license: "MIT",
			texts: [storedText("zig")],
			delivery: "embedded",
			dependsOn: [],
		},
	];
	const readStat: Component = {
		// pyreadstat takes these sources from a commit between ReadStat's releases, so they have no version.
		purl: "pkg:github/wizardmac/readstat",
		name: "readstat",
		license: "MIT",
		texts: ["Compiled from the sources that pyreadstat 1.3.9 includes.", storedText("readstat")],
		delivery: "embedded",
		files,
		dependsOn: linked.map(({ purl }) => purl),
	};
	return [readStat, ...linked];
}
