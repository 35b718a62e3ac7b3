/**
 * Checks that imports point one way, type imports included: down the layers of imports/layers.ts, and without cycles in
 * any folder. Also keeps network and disk access out of the layers below node/, untrusted code outside the privacy
 * kernel, extensions out of the core, src/ out of secure aggregation, earlier releases out of computing code, and the
 * list of trusted files complete.
 * Usage: `node scripts/check-imports.ts [ROOT] [--trusted]`. Prints each violation, and exits with 1 if there is one.
 * `--trusted` first lists the trusted files with their lines.
 */
import { join, posix, resolve } from "node:path";
import { parseArgs } from "node:util";
import { findAggregationProblem } from "./imports/aggregationBoundary.ts";
import { listingProblems, pathProblems, trustedLines } from "./imports/completeness.ts";
import { extensionProblem, missingExtensions } from "./imports/extensions.ts";
import { cyclesOf, type Import, importsOf, readSources, siblingsOf } from "./imports/graph.ts";
import { codeProblems, importProblem } from "./imports/kernelBoundary.ts";
import {
	DISK_PACKAGES,
	FOLDERS_WITH_DISK_ACCESS,
	LAYERS,
	NETWORK_PACKAGES,
	SHARED_WITH_WEB,
	WEB_PACKAGES,
} from "./imports/layers.ts";
import { findStoredProblem } from "./imports/storedJobs.ts";

const NODE_FOLDERS = ["crypto", "src", "protocols", "node"];
/** These have no layers, but must have no cycles. */
const TOOL_FOLDERS = ["testnet", "bench"];

function webProblem({ target, isPackage, isTypeOnly }: Import): string | undefined {
	const isAllowed = isPackage
		? WEB_PACKAGES.test(target)
		: target.startsWith("web/") || SHARED_WITH_WEB.includes(target);
	return isAllowed || isTypeOnly ? undefined : `web/ may import only types from ${target}`;
}

function packageProblem({ file, target }: Import): string | undefined {
	if (file.startsWith("node/")) return undefined;
	if (NETWORK_PACKAGES.test(target)) return `only node/ may access the network, but this imports ${target}`;
	if (DISK_PACKAGES.test(target) && !FOLDERS_WITH_DISK_ACCESS.some((folder) => file.startsWith(folder)))
		return `this folder must not access the disk, but imports ${target}`;
	return undefined;
}

function layerProblem(one: Import): string | undefined {
	const [from, to] = siblingsOf(one);
	const layers = LAYERS[posix.dirname(from)];
	if (layers === undefined || from === to) return undefined;
	const layerOf = (entry: string): number =>
		layers.findIndex((layer) => layer.includes(posix.basename(entry)));
	const unlisted = [from, to].find((entry) => layerOf(entry) < 0);
	if (unlisted !== undefined) return `${unlisted} is in no layer of scripts/imports/layers.ts`;
	return layerOf(to) > layerOf(from) ? `${from} must not import from ${to} (${one.target})` : undefined;
}

function problemOf(one: Import): string | undefined {
	if (one.file.startsWith("web/")) return webProblem(one) ?? extensionProblem(one);
	if (one.isPackage) return packageProblem(one);
	return (
		layerProblem(one) ??
		importProblem(one) ??
		extensionProblem(one) ??
		findAggregationProblem(one) ??
		findStoredProblem(one)
	);
}

/** The benchmarks use the scripts, so an import in the other direction would make the two folders a cycle. */
function findBenchImports(root: string): string[] {
	return readSources(root, ["scripts"])
		.flatMap(importsOf)
		.filter(({ target, isPackage }) => !isPackage && target.startsWith("bench/"))
		.map(({ file, line, target }) => `${file}:${line}: scripts must not import from bench (${target})`);
}

function cycleText(cycle: readonly Import[]): string {
	const steps = cycle.map(({ file, line, target }) => `${file}:${line} imports ${target}`);
	return `cycle of ${cycle.map((step) => siblingsOf(step)[0]).join(", ")}: ${steps.join("; ")}`;
}

/** Returns one line for each violation under `root`, with the file, the line and the rule. */
export function violations(root: string): string[] {
	const sources = readSources(root, [...NODE_FOLDERS, "web"]);
	const found = sources.flatMap(codeProblems);
	const permitted: Import[] = [];
	for (const one of sources.flatMap(importsOf)) {
		const problem = problemOf(one);
		if (problem === undefined) permitted.push(one);
		else found.push(`${one.file}:${one.line}: ${problem}`);
	}

	const ofTools = readSources(root, TOOL_FOLDERS).flatMap(importsOf);
	return [...found, ...findBenchImports(root), ...[permitted, ofTools].flatMap(cyclesOf).map(cycleText)];
}

/** Returns one line for each gap in the lists of extensions, and of trusted and untrusted files. */
export function listingGaps(root: string): string[] {
	return [
		...pathProblems(root),
		...missingExtensions(root),
		...readSources(root, NODE_FOLDERS).flatMap(listingProblems),
	];
}

function printTrusted(root: string): void {
	let total = 0;
	for (const [{ name, isDefault }, files] of trustedLines(root)) {
		console.log(isDefault ? `${name} (default paths)` : name);
		for (const [file, lines] of files) {
			console.log(`${String(lines).padStart(7)}  ${file}`);
			total += lines;
		}
	}
	console.log(`${String(total).padStart(7)}  in all`);
}

if (process.argv[1] && resolve(process.argv[1]) === import.meta.filename) {
	const { values, positionals } = parseArgs({
		options: { trusted: { type: "boolean" } },
		allowPositionals: true,
	});
	const root = resolve(positionals[0] ?? join(import.meta.dirname, ".."));
	if (values.trusted) printTrusted(root);

	const found = [...violations(root), ...listingGaps(root)];
	for (const violation of found) console.error(violation);
	console.log(
		found.length === 0 ? "imports: one direction, no cycles" : `imports: ${found.length} violations`,
	);
	process.exitCode = found.length === 0 ? 0 : 1;
}
