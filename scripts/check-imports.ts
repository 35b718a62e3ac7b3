/**
 * Checks that imports point one way, type imports included: down the layers of imports/layers.ts, and without cycles in
 * any folder. Also keeps network and disk access out of the layers below node/.
 * Usage: `node scripts/check-imports.ts [ROOT]`. Prints each violation, and exits with 1 if there is one.
 */
import { join, posix, resolve } from "node:path";
import { cyclesOf, type Import, readImports, siblingsOf } from "./imports/graph.ts";
import {
	DISK_PACKAGES,
	FOLDERS_WITH_DISK_ACCESS,
	LAYERS,
	NETWORK_PACKAGES,
	SHARED_WITH_WEB,
	WEB_PACKAGES,
} from "./imports/layers.ts";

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
	if (one.file.startsWith("web/")) return webProblem(one);
	return one.isPackage ? packageProblem(one) : layerProblem(one);
}

function cycleText(cycle: readonly Import[]): string {
	const steps = cycle.map(({ file, line, target }) => `${file}:${line} imports ${target}`);
	return `cycle of ${cycle.map((step) => siblingsOf(step)[0]).join(", ")}: ${steps.join("; ")}`;
}

/** Returns one line for each violation under `root`, with the file, the line and the rule. */
export function violations(root: string): string[] {
	const found: string[] = [];
	const permitted: Import[] = [];
	for (const one of readImports(root, ["crypto", "src", "protocols", "node", "web"])) {
		const problem = problemOf(one);
		if (problem === undefined) permitted.push(one);
		else found.push(`${one.file}:${one.line}: ${problem}`);
	}
	return [...found, ...cyclesOf(permitted).map(cycleText)];
}

if (process.argv[1] && resolve(process.argv[1]) === import.meta.filename) {
	const found = violations(resolve(process.argv[2] ?? join(import.meta.dirname, "..")));
	for (const violation of found) console.error(violation);
	console.log(
		found.length === 0 ? "imports: one direction, no cycles" : `imports: ${found.length} violations`,
	);
	process.exitCode = found.length === 0 ? 0 : 1;
}
