/** The C libraries that scripts/readstat and scripts/libwebp compile to WebAssembly, which npm does not know. */
import { type Component, type CopiedFile, formatCpe } from "./component.ts";
import { storedText } from "./licenses.ts";

/** Zig's compiler links these into each library. */
const LINKED: readonly Component[] = [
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

/** `paths` are the committed results of the library's build. */
const LIBRARIES = [
	{
		// pyreadstat takes these sources from a commit between ReadStat's releases, so they have no version.
		purl: "pkg:github/wizardmac/readstat",
		name: "readstat",
		license: "MIT",
		texts: ["Compiled from the sources that pyreadstat 1.3.9 includes.", storedText("readstat")],
		paths: [
			"node/data/files/statistics/readstat/charsets.json.gz",
			"node/data/files/statistics/readstat/readstat.wasm",
		],
	},
	{
		purl: "pkg:github/webmproject/libwebp@1.6.0",
		name: "libwebp",
		version: "1.6.0",
		cpe: formatCpe("libwebp", "1.6.0", "webmproject:libwebp"),
		license: "BSD-3-Clause",
		texts: [storedText("libwebp")],
		paths: ["node/encoders/formats/libwebp.wasm"],
	},
];

export const COMPILED_FILES = LIBRARIES.flatMap(({ paths }) => paths);

/** @param listCopies returns the package's copies of these files. A library without any is left out. */
export function listCompiledComponents(listCopies: (paths: readonly string[]) => CopiedFile[]): Component[] {
	const dependsOn = LINKED.map(({ purl }) => purl);
	const shipped = LIBRARIES.flatMap(({ paths, ...library }): Component[] => {
		const files = listCopies(paths);
		return files.length === 0 ? [] : [{ ...library, delivery: "embedded", files, dependsOn }];
	});
	return shipped.length === 0 ? [] : [...shipped, ...LINKED];
}
