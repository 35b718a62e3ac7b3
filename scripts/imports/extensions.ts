/** The boundary of the core, which is all code of the node and the dashboard that is not listed here. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Import } from "./graph.ts";
import { contains, under } from "./paths.ts";

/** The files of each extension. They may import the core, and each other. */
const EXTENSIONS: Readonly<Record<string, readonly string[]>> = {
	"gossip learning": [
		"src/techniques/training/gossip/",
		"protocols/gossip/",
		...under("node/jobs/runs/training/", "gossipRun gossipWork"),
	],
	"vertical learning": ["src/techniques/vertical/"],
	"MPC and garbled circuits": ["crypto/mpc/", "src/techniques/mpc/", "protocols/mpc/", "node/jobs/runs/mpc/"],
	"training under MPC": [
		...under(
			"src/techniques/training/",
			"underMpc/ robustness/shares/ plan/sharedRounds release/sharedUpdate",
		),
		...under("node/jobs/runs/training/", "sharedTrainingRun sharedTrainingWork"),
	],
	"homomorphic jobs": ["crypto/homomorphic/", "src/techniques/homomorphic/"],
};

/** The catalog, and the list of runs in its two layers. They hand extensions to the core behind its own contracts. */
const CATALOG = "src/catalog/allTechniques.ts";
const REGISTRIES = [CATALOG, "node/jobs/runs/runs.ts", "protocols/runReleases.ts"];
/** It types every entry of the catalog as a `Technique`. Any other importer would see an extension's own types. */
const CATALOG_READER = "src/catalog/techniques.ts";

/** Returns the name of the extension that a file belongs to, or undefined for a file of the core. */
export function findExtension(file: string): string | undefined {
	return Object.entries(EXTENSIONS).find(([, paths]) => paths.some((path) => contains(path, file)))?.[0];
}

/** Returns why an import crosses the boundary, if it does. Type imports count too. */
export function extensionProblem({ file, target }: Import): string | undefined {
	if (target === CATALOG && file !== CATALOG_READER) return `look techniques up through ${CATALOG_READER}`;

	const extension = findExtension(target);
	if (extension === undefined || REGISTRIES.includes(file) || findExtension(file) !== undefined)
		return undefined;
	return `the core may reach ${extension} only through the catalog and the list of runs, but this imports ${target}`;
}

/** Returns one line for each listed path that is missing under `root`. A moved file would otherwise become core. */
export function missingExtensions(root: string): string[] {
	return [...Object.values(EXTENSIONS).flat(), ...REGISTRIES]
		.filter((path) => !existsSync(join(root, path)))
		.map((path) => `scripts/imports/extensions.ts: ${path} does not exist`);
}
