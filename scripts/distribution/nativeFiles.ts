/** Checks that the directory's native files run on the oldest system that the manual promises. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { type ElfNeeds, isElf, readElfNeeds } from "./elf.ts";
import type { Architecture } from "./form.ts";

/** The newest symbol versions that a file may need: those of glibc 2.28, and of GCC 7's libstdc++, libgcc and libatomic. */
const NEWEST_VERSIONS: Readonly<Record<string, string>> = {
	GLIBC: "2.28",
	GLIBCXX: "3.4.23",
	CXXABI: "1.3.11",
	GCC: "7.0.0",
	LIBATOMIC: "1.2",
};

const SYSTEM_LIBRARIES = new Set([
	"ld-linux-aarch64.so.1",
	"ld-linux-x86-64.so.2",
	"libatomic.so.1",
	"libc.so.6",
	"libdl.so.2",
	"libgcc_s.so.1",
	"libm.so.6",
	"libpthread.so.0",
	"librt.so.1",
	"libstdc++.so.6",
]);

const MACHINES: Readonly<Record<Architecture, number>> = { x64: 62, arm64: 183 };
/** A file with such a name is native even if it is not ELF, and is then for another operating system. */
const NATIVE_NAME = /\.(node|so(\.\d+)*|dylib|dll|exe)$/;

/**
 * @returns the paths of all native files, relative to the directory
 * @throws Error that names each file that is for another processor, or needs another or a newer library
 */
export function checkNativeFiles(directory: string, arch: Architecture): string[] {
	const paths: string[] = [];
	const problems: string[] = [];
	for (const path of readdirSync(directory, { recursive: true, encoding: "utf8" }).sort()) {
		const file = join(directory, path);
		if (!statSync(file).isFile()) continue;
		const bytes = readFileSync(file);
		if (!isElf(bytes) && !NATIVE_NAME.test(path)) continue;

		paths.push(path);
		try {
			const isBeside = (library: string) => existsSync(join(dirname(file), library));
			requireSupported(readElfNeeds(bytes), arch, isBeside);
		} catch (error) {
			problems.push(`${path}: ${(error as Error).message}`);
		}
	}
	if (problems.length > 0)
		throw new Error(`These files would not run on every supported ${arch} system:\n${problems.join("\n")}`);
	return paths;
}

/** @param isBeside whether a library is shipped in the file's own folder */
export function requireSupported(
	{ machine, libraries, versions }: ElfNeeds,
	arch: Architecture,
	isBeside: (library: string) => boolean,
): void {
	if (machine !== MACHINES[arch]) throw new Error(`It is for another processor (ELF machine ${machine}).`);
	const unavailable = [
		...libraries.filter((library) => !SYSTEM_LIBRARIES.has(library) && !isBeside(library)),
		...versions.filter(isTooNew),
	];
	if (unavailable.length > 0) throw new Error(`It needs ${unavailable.join(", ")}.`);
}

/** A version without a number, such as `GLIBC_ABI_DT_RELR`, cannot be compared and counts as too new. */
function isTooNew(version: string): boolean {
	const [, family = "", number = ""] = /^([^_]+)_(.*)$/.exec(version) ?? [];
	const newest = NEWEST_VERSIONS[family];
	if (newest === undefined) return false;
	return !/^[\d.]+$/.test(number) || number.localeCompare(newest, "en", { numeric: true }) > 0;
}
